/** Where a standby gets the log and the store of the primary. */
import type { Revision } from "../../base/brand.js";
import type { QuorateClient } from "../../client/client.js";
import { GrpcCode, QuorateClientError, unsentError } from "../../client/errors.js";
import type { Clock } from "../../core/ports/clock.js";
import { supersedes } from "../../core/timelines/precedence.js";
import type { LogPosition } from "../../core/timelines/role.js";
import type {
  FollowedEntry,
  StandbyConfirmRequest,
  StandbyTakeResponse,
  StoreHistory,
} from "../../gen/quorate.js";
import type { StandbyPorts } from "./ports.js";
import type { StandbySettings } from "./settings.js";

/** The primary no longer has the next entry: `take`. */
export class LogGone extends Error {
  override readonly name = "LogGone";
}

export interface FollowedBatch {
  readonly entries: readonly FollowedEntry[];
  /** The primary's revision. */
  readonly revision: Revision;
  /** Somebody there waits until the standby has it: `confirm`. 0: nobody. */
  readonly awaitedRevision: Revision;
}

/** The primary as the store of the standby remembers it (core/timelines/state.ts). */
export interface RememberedPrimary {
  /** Its last known URLs. */
  readonly urls: readonly string[];
  /** The timelines of its data; empty if this cluster has none of that data. */
  readonly timelines: readonly StoreHistory[];
  /** True if `standby follow` has replaced the URLs of --standby-of since this member started. */
  readonly isFlagOutdated?: boolean;
}

export interface Source {
  /** The source's names, for people and clients. They change while `follow` runs. */
  readonly names: readonly string[];
  /** True if they are client URLs. */
  readonly hasUrls: boolean;
  /** False: only the log of the standby says where the primary is, and not the flags of this member. */
  readonly isConfigured: boolean;
  /** The client URLs of the cluster that has answered last. */
  readonly reached?: readonly string[];
  timelines(signal: AbortSignal): Promise<readonly StoreHistory[]>;
  /** Errors: LogGone, and those of the connection or the file system. */
  follow(
    from: LogPosition & { readonly history: string; readonly endpoints: readonly string[] },
    signal: AbortSignal,
  ): AsyncIterable<FollowedBatch>;
  /** `revision`: the last one in common. `lastRevision`: of this store, if it has diverged writes after that. */
  take(
    own: {
      readonly history: string;
      readonly revision: Revision;
      readonly lastRevision?: Revision;
      readonly endpoints: readonly string[];
    },
    signal: AbortSignal,
  ): AsyncIterable<StandbyTakeResponse>;
  /** True if the log has an `auth enable` that the standby lacks; false if it cannot be read. Only a source that is not probed has this method. */
  enablesAuth?(): Promise<boolean>;
  /** The standby has a revision on its disks, or leaves. */
  confirm?(request: StandbyConfirmRequest): Promise<void>;
  /** Called after a failure: the next call should try another way. */
  leave?(): void;
  close?(): Promise<void>;
}

export type SourceSettings = Pick<StandbySettings, "urls" | "connect" | "isPractice">;

interface ClusterSourceDeps extends Pick<StandbyPorts, "connect"> {
  readonly remembered: () => RememberedPrimary;
  readonly clock: Clock;
}

/** The silence after which a standby leaves a member of the primary, which sends something twice a second. */
const silentMsMax = 5_000;
/** A member flushes its store before it sends it. One with a stalled disk never does, although it still serves its log. */
const firstAnswerMsMax = 30_000;
/** A member that does not answer in this time takes no part in a switchover. */
const lookMsMax = 1_000;

/**
 * The members of the primary, as a client reaches them: at the URLs of --standby-of, and at those that the members have named
 * since. Another cluster may have got one of these addresses meanwhile. So whoever is found there must have the same timeline.
 *
 * `standby follow` replaces the flag until the next start. From then on, the flag may name a primary that has moved, or a former one,
 * whose timelines are related too. A resync from that one would discard the data of the present one, so `timelines` accepts only the
 * standby's current timeline there.
 */
export class ClusterSource implements Source {
  readonly hasUrls = true;
  /** The URLs that the primary has named in the running stream. Afterwards the store has them, and `standby follow` may replace them there. */
  private named: readonly string[] | undefined;
  private client: { readonly endpoint: string; readonly calls: QuorateClient } | undefined;
  private failures = 0;
  private isLeft = false;

  constructor(
    private readonly settings: SourceSettings,
    private readonly deps: ClusterSourceDeps,
  ) {}

  get isConfigured(): boolean {
    return this.settings.urls.length > 0;
  }

  /**
   * The members may name URLs that only work at their own site, or none. So those of the flag stay, unless none of them is known to
   * lead to the primary. Without any data to compare, nothing else shows that the right cluster answers.
   */
  get names(): readonly string[] {
    const { urls, timelines } = this.deps.remembered();
    const { flagged } = this;
    if (timelines.length === 0) return flagged.length > 0 ? flagged : urls;
    const learned = this.named ?? urls;
    const usable = learned.filter((url) => this.allowsPlain || !url.startsWith("http:"));
    const isOfPrimary = usable.length === 0 || flagged.some((url) => usable.includes(url));
    return isOfPrimary ? [...new Set([...flagged, ...usable])] : usable;
  }

  get reached(): readonly string[] {
    const { names, client } = this;
    return client === undefined || names.includes(client.endpoint) ? names : this.flagged;
  }

  private get flagged(): readonly string[] {
    return this.deps.remembered().isFlagOutdated === true ? [] : this.settings.urls;
  }

  /** The flag comes first, because the primary may have moved there. */
  private get candidates(): readonly string[] {
    return [...new Set([...this.flagged, ...this.names])];
  }

  /** Passwords and data that go out with TLS never go to a member that names a URL without it. */
  private get allowsPlain(): boolean {
    const { flagged } = this;
    const { connect: options } = this.settings;
    // Without the flag, the store has the URLs that an operator has typed.
    const chosen = flagged.length > 0 ? flagged : this.deps.remembered().urls;
    return chosen.some(
      (url) => url.startsWith("http:") || (!url.includes("://") && options.tls === undefined),
    );
  }

  async timelines(signal: AbortSignal): Promise<readonly StoreHistory[]> {
    for await (const { histories, role, others } of this.atOne(({ standby }) =>
      only(standby.status({ signal })),
    )) {
      const { endpoint } = this.client!;
      if (role === "standby") {
        const there = `the cluster at ${endpoint} is a standby itself, of ${others.join(",")}`;
        throw new Error(`${there}; name the primary, or start one of both without --standby-of`);
      }
      // At the primary's own address, a replaced timeline is a restore, or the choice of an operator.
      const isElsewhere = !this.names.includes(endpoint);
      const { timelines } = this.deps.remembered();
      const isFormer =
        role === "handed over"
          ? isElsewhere || supersedes(timelines, histories)
          : isElsewhere && histories.at(-1)?.id !== timelines.at(-1)?.id;
      if (isFormer) {
        const there = `the cluster at ${endpoint} is a former primary, or another one, and the standby keeps its own data`;
        throw new Error(`${there}; to choose another primary: quorate standby follow URL`);
      }
      return histories;
    }
    throw new Error("a call has no answer");
  }

  async *follow(
    { history, index, term, endpoints }: Parameters<Source["follow"]>[0],
    signal: AbortSignal,
  ): AsyncGenerator<FollowedBatch> {
    const { isPractice } = this.settings;
    const request = {
      history,
      index: BigInt(index),
      term: BigInt(term),
      endpoints: [...endpoints],
      isPractice,
    };
    const silence = new AbortController();
    const either = AbortSignal.any([signal, silence.signal]);
    const listen = (): (() => void) => this.deps.clock.after(silentMsMax, () => silence.abort());
    let stopListening = listen();
    try {
      // A demoted primary still serves its log to a standby that has not left its timeline yet.
      if (!this.names.includes(this.nextEndpoint)) await this.timelines(either);
      const answers = this.atOne(({ standby }) => standby.follow(request, { signal: either }));
      for await (const { entries, revision, clientUrls, awaitedRevision } of answers) {
        stopListening();
        stopListening = listen();
        // The URL in use may be the only one that works from here.
        if (clientUrls.length > 0) this.named = [...new Set([...clientUrls, this.client!.endpoint])];
        yield { entries, revision: Number(revision), awaitedRevision: Number(awaitedRevision) };
      }
    } catch (error) {
      if (silence.signal.aborted) throw new Error(`the primary has been silent for ${silentMsMax / 1_000} s`);
      throw error;
    } finally {
      this.named = undefined;
      stopListening();
    }
  }

  async *take(
    { history, revision, lastRevision = revision, endpoints }: Parameters<Source["take"]>[0],
    signal: AbortSignal,
  ): AsyncGenerator<StandbyTakeResponse> {
    const { isPractice } = this.settings;
    const revisions = { revision: BigInt(revision), lastRevision: BigInt(lastRevision) };
    const request = { history, ...revisions, endpoints: [...endpoints], isPractice };
    const silence = new AbortController();
    const either = AbortSignal.any([signal, silence.signal]);
    const stopListening = this.deps.clock.after(firstAnswerMsMax, () => silence.abort());
    try {
      for await (const answer of this.atOne(({ standby }) => standby.take(request, { signal: either }))) {
        stopListening();
        yield answer;
      }
    } catch (error) {
      if (!silence.signal.aborted) throw error;
      throw unsentError(
        GrpcCode.DeadlineExceeded,
        `the primary has sent no store for ${firstAnswerMsMax / 1_000} s`,
      );
    } finally {
      stopListening();
    }
  }

  async confirm(request: StandbyConfirmRequest): Promise<void> {
    // A drill says only that it leaves. So it counts for no wait.
    if (this.settings.isPractice && request.left.length === 0) return;
    await (await this.member()).standby.confirm(request);
  }

  /** A client of the members of the primary that answer now. Errors: if none does. */
  async openPrimary(): Promise<QuorateClient> {
    const names = this.candidates;
    const { connect } = this.deps;
    const history = this.deps.remembered().timelines.at(-1)?.id;
    const isOfPrimary = async (endpoint: string): Promise<boolean> => {
      await using one = connect([endpoint]);
      const { histories, role } = await one.standby.status({ timeoutMs: lookMsMax });
      return role !== "standby" && histories.at(-1)?.id === history;
    };
    const looks = await Promise.all(names.map((name) => isOfPrimary(name).catch(() => false)));
    const endpoints = names.filter((_, at) => looks[at]);
    if (endpoints.length === 0) throw new Error(`no member of the primary answers at ${names.join(",")}`);
    return connect(endpoints);
  }

  /** The next call goes to the next member: this one may be cut off from the others, or belong to another cluster by now. */
  leave(): void {
    this.failures++;
    this.isLeft = true;
  }

  private async *atOne<Answer>(
    call: (member: QuorateClient) => AsyncIterable<Answer>,
  ): AsyncGenerator<Answer> {
    try {
      yield* call(await this.member());
    } catch (error) {
      if (error instanceof QuorateClientError && error.code === GrpcCode.OutOfRange)
        throw new LogGone(error.message);
      throw readable(error);
    }
  }

  private get nextEndpoint(): string {
    const { candidates } = this;
    const used = this.isLeft ? undefined : candidates.find((name) => name === this.client?.endpoint);
    return used ?? candidates[this.failures % candidates.length]!;
  }

  private async member(): Promise<QuorateClient> {
    const endpoint = this.nextEndpoint;
    this.isLeft = false;
    if (this.client?.endpoint !== endpoint) {
      await this.close();
      this.client = { endpoint, calls: this.deps.connect([endpoint]) };
    }
    return this.client.calls;
  }

  async close(): Promise<void> {
    await this.client?.calls.close();
  }
}

async function* only<Answer>(answer: Promise<Answer>): AsyncGenerator<Answer> {
  yield await answer;
}

function readable(error: unknown): unknown {
  const isUnknown = error instanceof QuorateClientError && error.code === GrpcCode.Unimplemented;
  if (!isUnknown) return error;
  const who = error.endpoint ?? "the primary";
  return new Error(
    `${who} is no URL for clients (as of --advertise-client-urls), or belongs to etcd, which no standby can follow`,
  );
}
