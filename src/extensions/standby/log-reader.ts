/** Sends the primary's log to a standby. It reads applied entries from memory, and nothing ever waits for it. */
import type { EpochMs, Index, Revision, Term } from "../../base/brand.js";
import { emptyBytes, utf8Bytes } from "../../base/bytes.js";
import { StoreError } from "../../base/etcd/errors.js";
import { bytesFieldSize, int64FieldSize, ProtoWriter, wireBytes } from "../../base/protobuf/protowire.js";
import { ownServer } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { storeEntryKind } from "../../core/timelines/store-entries.js";
import type { StandbyFollowRequest } from "../../gen/quorate.js";
import type { CallContext, ResponseSink } from "../../http2/rpc.js";
import type { Member } from "../../member/contract.js";
import { pause } from "../../member/timers/pause.js";
import type { Conditions } from "./conditions.js";
import { standbyLimits } from "./limits.js";

/** Entries gather for so long. It bounds the cost for this member, and is a small part of the second that a standby may be behind. */
const gatherMs = 20;
/** The interval at which a standby is told that it is up to date while there are no writes. */
const idleMs = 500;

/** An entry as it is sent. `timeMs`: see FollowedEntry.time_ms. */
interface SentEntry {
  readonly after: Index;
  readonly index: Index;
  readonly term: Term;
  timeMs: EpochMs;
  readonly data: Uint8Array;
}

export interface SentEntries {
  readonly entries: readonly SentEntry[];
  readonly revision: Revision;
  /** Empty if they are as before. */
  readonly clientUrls: readonly string[];
  readonly awaitedRevision: Revision;
}

const entryHeadBytesMax = 48;

/** A StandbyFollowResponse. The generated codec takes several times as long, and the primary must not get slower. */
export function encodeEntries({ entries, revision, clientUrls, awaitedRevision }: SentEntries): Uint8Array {
  const bytes = entries.reduce((sum, { data }) => sum + data.length + entryHeadBytesMax, entryHeadBytesMax);
  const writer = new ProtoWriter(bytes);
  for (const { after, index, term, timeMs, data } of entries) {
    const size =
      int64FieldSize(after) +
      int64FieldSize(index) +
      int64FieldSize(term) +
      int64FieldSize(timeMs) +
      (data.length === 0 ? 0 : bytesFieldSize(data.length));
    writer.varint(1 * 8 + wireBytes).varint(size);
    writer.int64Field(1, after).int64Field(2, index).int64Field(3, term).int64Field(4, timeMs);
    writer.bytesField(5, data);
  }
  writer.int64Field(2, revision);
  for (const url of clientUrls) writer.bytesField(3, utf8Bytes(url));
  return writer.int64Field(4, awaitedRevision).finish();
}

export class LogReader {
  /** The last entry that was sent, or left out because it does not concern the store. */
  index: Index;
  /** `index` as of the last message that the call has accepted. */
  private writtenIndex: Index;
  /** `AuthStore.enabledIndex` at the start. A former standby has one from another log. */
  private readonly firstEnabledIndex: Index;
  private toldAwaited: Revision = 0;
  private sentUrls: readonly string[] = [];

  constructor(
    readonly request: StandbyFollowRequest,
    private readonly deps: {
      readonly member: Member;
      readonly clock: Clock;
      readonly conditions: Conditions;
      /** Somebody waits until the standby has this revision; 0: nobody. */
      readonly awaited: () => Revision;
    },
  ) {
    this.index = Number(request.index);
    this.writtenIndex = this.index;
    this.firstEnabledIndex = deps.member.access.auth.enabledIndex;
  }

  /** Entries that the standby lacks. */
  get behind(): number {
    return this.deps.member.log.applied - this.index;
  }

  /** Continues until the call ends. Errors: OutOfRange if the log no longer has the next entry; those of `linearize`. */
  async run(call: CallContext, sink: ResponseSink<SentEntries>): Promise<void> {
    const { member, clock, conditions, awaited } = this.deps;
    const hasNews = (): boolean => call.cancelled || this.behind > 0 || awaited() > this.toldAwaited;
    call.onCancel(() => conditions.check());
    this.checkPosition();
    while (!call.cancelled) {
      const awaitedRevision = awaited();
      this.toldAwaited = awaitedRevision;
      const startedMs = clock.nowMs();
      // Otherwise a member that is cut off would call old entries the newest.
      await member.requests.linearize(ownServer);
      // The primary has started a new timeline.
      if (!this.isOnTimeline) throw gone(this.index);
      const { applied } = member.log;
      const { revision } = member.header();
      do {
        const entries = this.next(applied, startedMs);
        const sent = { entries, revision, clientUrls: this.newUrls(), awaitedRevision };
        const hasRoom = sink.write(sent);
        this.writtenIndex = this.index;
        if (!hasRoom) await sink.drained();
      } while (this.index < applied);
      await pause(clock, gatherMs);
      await conditions.until(hasNews, { limitMs: idleMs - gatherMs });
    }
  }

  /**
   * The last messages for a standby that has lost its right by `auth enable`: the log up to that entry, without which it would stay open to
   * everybody. Until then, anybody could read all of them.
   */
  throughAuthEnable(): readonly SentEntries[] {
    const { member } = this.deps;
    const { auth, standby } = member.access;
    const last = Math.min(auth.enabledIndex, member.log.applied);
    if (auth.enabledIndex === this.firstEnabledIndex || standby.follows || !this.isOnTimeline) return [];
    if (last <= this.writtenIndex || member.log.appliedEntries(this.writtenIndex, last, 0) === undefined)
      return [];
    this.index = this.writtenIndex;
    const { revision } = member.header();
    const messages: SentEntries[] = [];
    while (this.index < last && messages.length < standbyLimits.lastMessagesMax)
      messages.push({ entries: this.next(last, 0), revision, clientUrls: [], awaitedRevision: 0 });
    return messages;
  }

  /** The standby needs them before the last member that it knows is replaced. */
  private newUrls(): readonly string[] {
    const voters = this.deps.member.cluster.members().filter(({ isLearner }) => !isLearner);
    const urls = voters.flatMap(({ clientUrls }) => clientUrls);
    if (urls.join() === this.sentUrls.join()) return [];
    this.sentUrls = urls;
    return urls;
  }

  private get isOnTimeline(): boolean {
    return this.deps.member.access.standby.timelines.at(-1)?.id === this.request.history;
  }

  private checkPosition(): void {
    const { member } = this.deps;
    const isKnown = this.isOnTimeline && this.index <= member.log.applied;
    const term = isKnown ? member.log.appliedTermAt(this.index) : undefined;
    if (term !== Number(this.request.term)) throw gone(this.index);
  }

  /** The next entries up to `last`. With the last of them, the standby has all that was written until `timeMs`. */
  private next(last: Index, timeMs: EpochMs): SentEntry[] {
    const { log } = this.deps.member;
    let after = this.index;
    const sent: SentEntry[] = [];
    const read = this.index < last ? log.appliedEntries(this.index, last, standbyLimits.entryBytes) : [];
    if (read === undefined) throw gone(this.index);
    for (const entry of read) {
      this.index = entry.index;
      if (storeEntryKind(entry) === "other") continue;
      const { index, term, data } = entry;
      sent.push({ after, index, term, timeMs: 0, data });
      after = index;
    }
    if (this.index < last) return sent;
    const newest = sent.at(-1);
    if (newest?.index === last) newest.timeMs = timeMs;
    else sent.push({ after, index: last, term: log.appliedTermAt(last) ?? 0, timeMs, data: emptyBytes });
    return sent;
  }
}

function gone(after: Index): StoreError {
  const text = `etcdserver: the log has no entry ${after + 1} for this standby any more`;
  return new StoreError({ code: "Other", status: "OutOfRange", text });
}
