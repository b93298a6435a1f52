/** Runs the steps of core/lifecycle/next-step.ts, until a process without usable data knows which member it is. */
import { assert } from "../../base/assert.js";
import type { Logger } from "../../base/logger.js";
import { onAbort } from "../../base/on-abort.js";
import { kinshipOf } from "../../core/identity/origin.js";
import type { JoinAnswer, JoinRequest } from "../../core/lifecycle/join.js";
import { type HeardMember, nextStep, noLeaderReason, type Step } from "../../core/lifecycle/next-step.js";
import {
  type Agreement,
  agreementText,
  emptyState,
  type InitialState,
  type OldData,
  type PeerAddress,
  type WaitingProcess,
  type WaitReason,
} from "../../core/lifecycle/waiting.js";
import type { Clock } from "../../core/ports/clock.js";
import { agreedClusterId } from "../ids.js";
import { pause } from "../pause.js";
import type { MemberIdentity } from "../settings.js";
import { type SurveyOptions, type SurveyPorts, survey, surveyIntervalMs } from "./survey.js";

export interface PlaceOptions extends SurveyOptions {
  readonly name: string;
  readonly token: string;
  readonly peerUrls: readonly string[];
  /** Undefined: the disk is empty. */
  readonly oldData: OldData | undefined;
  /** What `PlacePorts.store` was given last. It must be deleted once there is a log, before the member votes. */
  readonly stored: BootstrapRecord | undefined;
}

export type BootstrapRecord = Pick<WaitingProcess, "dataId" | "state" | "agreement">;

export interface PlacePorts extends SurveyPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly stopSignal: AbortSignal;
  readonly newDataId: () => string;
  /** Resolves when it is durable. Undefined deletes the record. */
  readonly store: (record: BootstrapRecord | undefined) => Promise<void>;
  /** Reads the backups. Called only while all initial members are empty. A rejection is a reason to wait. */
  readonly readState: () => Promise<InitialState>;
  /** Creates the data directory with the agreed backup, or rejects and leaves none. */
  readonly restore: (agreement: Agreement, identity: Place["identity"]) => Promise<void>;
  readonly join: (at: PeerAddress, request: JoinRequest) => Promise<JoinAnswer>;
}

export interface Place {
  readonly kind: "bootstrapped" | "restored" | "admitted";
  readonly identity: MemberIdentity & { readonly dataId: string };
  /** How to set the old data aside first (`Successor.oldData`). Undefined without any. */
  readonly oldData: "damaged" | "unproven" | undefined;
}

/** Reading the backups costs requests to a bucket, so it is not part of each round. */
const stateFreshMs = 10 * surveyIntervalMs;

const oldDataTexts = {
  removed: "it was removed from its cluster",
  damaged: "its data are damaged",
  rolledBack: "its volume was rolled back",
} as const;

export class PlaceFinder {
  reason: WaitReason;
  private record: BootstrapRecord;
  private stateReadMs = Number.NEGATIVE_INFINITY;
  private hasRestoreFailed = false;

  constructor(
    private readonly options: PlaceOptions,
    private readonly ports: PlacePorts,
  ) {
    this.record = (options.oldData === undefined && options.stored) || this.newRecord();
    this.reason = this.worded({ text: "the other members have not answered yet", advice: "Ask again" });
  }

  /** What this process answers at its peer URLs. */
  get process(): WaitingProcess {
    const { name, token, initialMembers, oldData } = this.options;
    const initialCluster = initialMembers
      .flatMap((one) => one.peerUrls.map((url) => `${one.name}=${url}`))
      .join();
    return { name, token, initialCluster, hasData: oldData !== undefined, ...this.record };
  }

  /** Answers the leader's callback. */
  confirmJoin(nonce: string): boolean {
    return nonce === this.record.dataId;
  }

  /** Rejects with the reason of the stop signal, and with the errors of `store`. */
  async find(): Promise<Place> {
    const { options, ports } = this;
    const initialNames = options.initialMembers.map(({ name }) => name);
    while (true) {
      const isStateFresh = ports.clock.monotonicMs() - this.stateReadMs < stateFreshMs;
      const heard = await this.unlessStopped(survey(options, ports));
      const agreed = this.hasRestoreFailed ? undefined : this.agreedIdentity;
      const own = { ...options, self: this.process, initialNames, agreed, isStateFresh };
      const place = await this.take(nextStep(own, heard));
      if (place !== undefined) return place;
    }
  }

  private async take(step: Step): Promise<Place | undefined> {
    switch (step.kind) {
      case "wait":
        return this.wait(step.reason, step.isBrief ? this.options.heartbeatMs : surveyIntervalMs);
      case "readState":
        return this.readState();
      case "agree": {
        assert(this.record.agreement === undefined, "a data id agrees only once");
        const record = { ...this.record, agreement: step.agreement };
        await this.ports.store(record);
        this.record = record;
        return undefined;
      }
      case "withdraw":
        await this.ports.store(undefined);
        this.record = this.newRecord();
        return undefined;
      case "bootstrap":
        return this.bootstrap();
      case "join":
        return this.join(step.members);
    }
  }

  private newRecord(): BootstrapRecord {
    this.stateReadMs = Number.NEGATIVE_INFINITY;
    this.hasRestoreFailed = false;
    return { dataId: this.ports.newDataId(), state: undefined, agreement: undefined };
  }

  private get agreedIdentity(): Place["identity"] | undefined {
    const { agreement, dataId } = this.record;
    const own = this.options.initialMembers.find(({ name }) => name === this.options.name);
    if (agreement === undefined || own === undefined) return undefined;
    return { clusterId: agreedClusterId(agreementText(agreement)), memberId: own.id, dataId };
  }

  private async readState(): Promise<undefined> {
    const state = await this.ports.readState().catch((error: Error) => ({
      ...emptyState,
      waitReason: `the backups cannot be used: ${error.message.replaceAll("\n", "")}`,
    }));
    const known = this.record.state;
    // The bump grows with the time, and others may have agreed on the known one.
    if (known?.backup !== state.backup || known.waitReason !== state.waitReason)
      this.record = { ...this.record, state };
    this.stateReadMs = this.ports.clock.monotonicMs();
  }

  private async bootstrap(): Promise<Place | undefined> {
    const [{ agreement }, identity] = [this.record, this.agreedIdentity];
    assert(agreement !== undefined && identity !== undefined, "a bootstrap follows an agreement");
    if (agreement.backup === "") return { kind: "bootstrapped", identity, oldData: undefined };
    this.report({ text: `it is restoring ${agreement.backup}`, advice: "It starts when that is done" });
    try {
      await this.ports.restore(agreement, identity);
      return { kind: "restored", identity, oldData: undefined };
    } catch (error) {
      this.hasRestoreFailed = true;
      const advice = "It tries again, or joins the others once they have a leader";
      return this.wait({ text: `the restore has failed: ${(error as Error).message}`, advice }, stateFreshMs);
    }
  }

  private async join(members: readonly HeardMember[]): Promise<Place | undefined> {
    const { name, token, peerUrls, oldData } = this.options;
    const { dataId } = this.record;
    const { clusterId } = members[0]!.directory;
    // This cluster may write backups.
    this.stateReadMs = Number.NEGATIVE_INFINITY;
    const disk = oldData?.kind === "rolledBack" ? "damaged" : (oldData?.kind ?? "empty");
    const answer = await this.askLeader(members, { clusterId, token, name, peerUrls, disk, nonce: dataId });
    if (answer === undefined) {
      // The others may need this member's restore for their quorum.
      this.hasRestoreFailed = false;
      return this.wait(noLeaderReason(members), surveyIntervalMs);
    }
    if (answer.kind === "wait")
      return this.wait({ text: answer.reason, advice: "It keeps asking the leader" }, surveyIntervalMs);
    const kinships = members.map(({ directory }) => kinshipOf(directory.origin, oldData?.origin));
    const isContinued =
      oldData?.kind === "damaged" && kinships.includes("own") && !kinships.includes("forced");
    const identity = { clusterId, memberId: answer.memberId, dataId };
    return { kind: "admitted", identity, oldData: oldData && (isContinued ? "damaged" : "unproven") };
  }

  /** Undefined if no leader answers. */
  private async askLeader(members: readonly HeardMember[], request: JoinRequest) {
    const targets = members.map(({ at }) => at);
    for (const at of targets) {
      const answer = await this.unlessStopped(this.ports.join(at, request).catch(() => undefined));
      if (answer === undefined) continue;
      if (answer.kind !== "notLeader") return answer;
      for (const url of answer.leaderUrls) if (!targets.some((one) => one.url === url)) targets.push({ url });
    }
    return undefined;
  }

  private async wait(reason: WaitReason, delayMs: number): Promise<undefined> {
    this.report(reason);
    await this.unlessStopped(pause(this.ports.clock, delayMs));
  }

  private report(cause: WaitReason): void {
    const { text, advice } = this.worded(cause);
    if (text !== this.reason.text) this.ports.logger.warn("member/start", text, { advice });
    this.reason = { text, advice };
  }

  private worded({ text, advice }: WaitReason): WaitReason {
    const { name, oldData } = this.options;
    return { text: `${name} waits: ${oldData ? `${oldDataTexts[oldData.kind]}, and ` : ""}${text}`, advice };
  }

  private unlessStopped<Value>(work: Promise<Value>): Promise<Value> {
    const { stopSignal } = this.ports;
    return new Promise((resolve, reject) => {
      work.then(resolve, reject).finally(onAbort(stopSignal, () => reject(stopSignal.reason)));
    });
  }
}
