/**
 * Programs that keep a copy of all keys, as an API server of Kubernetes does: they list the keys, and watch from the next revision on.
 * If the watch breaks, they resume at any member of any site, after the last event, as Go's clientv3 does. They list again only
 * if this revision is compacted.
 */

import { utf8Text, zeroByte } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import type { QuorateClient } from "../../../src/client/client.js";
import type { DuplexStream } from "../../../src/client/connection/connection.js";
import { clientMethod } from "../../../src/client/connection/method.js";
import { QuorateClientError } from "../../../src/client/errors.js";
import {
  WatchCreateRequest,
  WatchDefinition,
  type WatchRequest,
  type WatchResponse,
} from "../../../src/gen/etcdserver.js";
import { Event_EventType } from "../../../src/gen/kv.js";
import { Dice } from "../../support/dice.js";
import { ClientMemory } from "./client-memory.js";
import type { ProgramDeps } from "./clients.js";
import type { SimulatedConnection } from "./connection.js";
import type { SiteName } from "./link.js";

const watchMethod = clientMethod(WatchDefinition, "watch", "read");
const timeoutMs = 2_000;
const lookEveryUs = 700_000;

/** A member that the program uses now. */
interface Member {
  readonly url: string;
  readonly client: QuorateClient;
  readonly connection: SimulatedConnection;
}

export class CopyKeeper {
  private readonly dice: Dice;
  private readonly memory: ClientMemory;
  private readonly home: SiteName;
  private stopped = false;
  /** The copy, as it is at `revision`. Undefined until the first list. */
  private copy: Map<string, string> | undefined;
  private revision = 0;
  private stream: DuplexStream<WatchRequest> | undefined;

  constructor(
    readonly name: string,
    private readonly deps: ProgramDeps,
  ) {
    this.dice = Dice.of(deps.options.seed, `watcher ${name}`);
    this.memory = new ClientMemory(name, deps.findings);
    this.home = this.dice.pick(["a", "b"] as const);
  }

  stop(): void {
    this.stopped = true;
    this.stream?.cancel();
  }

  async run(): Promise<void> {
    const { world } = this.deps;
    while (!this.stopped) {
      await world.pause(this.dice.exponential(200_000));
      const member = this.someMember();
      try {
        if (this.copy === undefined) await this.list(member);
        await this.watch(member);
      } catch (error) {
        if (!(error instanceof QuorateClientError)) throw error;
        world.trace.detail(`${this.name} at ${member.url}: ${error.message}`);
      }
    }
  }

  private someMember(): Member {
    const { world } = this.deps;
    const url = this.dice.pick([...world.clusters.a.urls, ...world.clusters.b.urls]);
    const connection = world.connection(this.home, [url]);
    return { url, connection, client: world.client(this.home, [url]) };
  }

  private async list({ client }: Member): Promise<void> {
    const serializable = this.dice.chance(0.3);
    const { kvs, header } = await client.kv.get("", { prefix: true, serializable, timeoutMs });
    const copy = new Map<string, string>();
    for (const pair of kvs) copy.set(utf8Text(pair.key), this.memory.pair(pair).value);
    this.copy = copy;
    this.revision = Number(header!.revision);
  }

  /** Resolves when the watch has ended. */
  private async watch(member: Member): Promise<void> {
    const { world } = this.deps;
    let hasEnded = false;
    const ended = new Promise<void>((resolve) => {
      const end = (): void => {
        hasEnded = true;
        this.stream?.cancel();
        this.stream = undefined;
        resolve();
      };
      const onMessage = (response: WatchResponse): void => {
        if (response.compactRevision > 0n) this.copy = undefined;
        if (response.canceled || response.compactRevision > 0n) end();
        else if (!response.created) this.take(response);
      };
      void member.connection.duplex(watchMethod, { onMessage, onEnd: end }).then((stream) => {
        this.stream = stream;
        stream.send(createRequest(this.revision + 1));
      });
      // Programs are restarted, and balancers move them.
      world.scheduler.after(this.dice.exponential(6_000_000), undefined, end);
    });
    const isStill = (): boolean => !hasEnded && !this.stopped;
    while (isStill()) {
      await Promise.race([ended, world.pause(lookEveryUs)]);
      if (isStill()) await this.compare(member, isStill);
    }
  }

  private take({ events, header }: WatchResponse): void {
    const copy = this.copy!;
    for (const { type, kv } of events) {
      const key = utf8Text(kv!.key);
      if (type === Event_EventType.DELETE) copy.delete(key);
      else copy.set(key, this.memory.pair(kv!).value);
      this.revision = Math.max(this.revision, Number(kv!.modRevision));
    }
    // A notice of progress.
    if (events.length === 0 && Number(header!.revision) > this.revision)
      this.revision = Number(header!.revision);
  }

  /** The member must have the same keys at the revision of the copy. */
  private async compare({ client, url }: Member, isStill: () => boolean): Promise<void> {
    const { copy, revision } = this;
    if (copy === undefined) return;
    const own = new Map(copy);
    const answer = await client.kv
      .get("", { prefix: true, serializable: true, revision, timeoutMs })
      .catch(refused);
    if (answer === undefined) return;
    await this.deps.world.pause(50_000);
    if (!isStill()) return;
    const there = new Map(answer.kvs.map(({ key, value }) => [utf8Text(key), utf8Text(value)]));
    const differing = [...new Set([...own.keys(), ...there.keys()])].find(
      (key) => own.get(key) !== there.get(key),
    );
    if (differing === undefined) return;
    const text = `${differing} is ${own.get(differing)} in the copy of ${this.name} at revision ${revision}, and ${there.get(differing)} at ${url}`;
    this.deps.findings.add("watch", text);
  }
}

/** A member may have compacted the revision, or not have it yet. */
function refused(error: unknown): undefined {
  if (!(error instanceof QuorateClientError)) throw error;
}

function createRequest(startRevision: number): WatchRequest {
  const value = newMessage(WatchCreateRequest, {
    key: zeroByte,
    rangeEnd: zeroByte,
    startRevision: BigInt(startRevision),
    progressNotify: true,
  });
  return { requestUnion: { $case: "createRequest", value } };
}
