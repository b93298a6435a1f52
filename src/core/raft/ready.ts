/** Builds the next `Ready`: the work that the owner of a `RaftNode` has to do. */
import type { Index } from "../../base/brand.js";
import { entriesSizeBytes } from "./entry-page.js";
import {
  LocalAppendThread,
  LocalApplyThread,
  type Message,
  type StorageAppendMessage,
  type StorageAppendResponse,
  type StorageApplyMessage,
  type StorageApplyResponse,
} from "./message.js";
import type { RaftState, ReadState, SoftState } from "./state.js";
import type { Entry, HardState, Snapshot } from "./types.js";

export interface Ready {
  /** Present when leader or role changed. It need not be stored. */
  readonly softState: SoftState | undefined;
  readonly readStates: readonly ReadState[];
  /**
   * Messages to other members, and to the storage. MsgStorageAppend and MsgStorageApply say what must be durable or applied before their
   * responses are stepped or sent. Several of them may be under way.
   */
  readonly messages: readonly Message[];
  /** False when a crash may lose what is to be appended, because only the commit index changed. */
  readonly mustSync: boolean;
}

/** State in the last `Ready`. The next one contains only changes. */
export interface LastReadyState {
  readonly softState: SoftState;
  readonly hardState: HardState;
}

function sameSoftState(a: SoftState, b: SoftState): boolean {
  return a.leader === b.leader && a.role === b.role;
}

function sameHardState(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.vote === b.vote && a.commit === b.commit;
}

/** True when `buildReady` would return work. */
export function hasReady(state: RaftState, last: LastReadyState): boolean {
  const { log, outbox } = state;
  return (
    outbox.messages.length > 0 ||
    outbox.afterAppend.length > 0 ||
    outbox.readStates.length > 0 ||
    log.memory.hasNextEntries ||
    log.hasNextCommitted() ||
    !sameHardState(state.hardState, last.hardState) ||
    !sameSoftState(state, last.softState) ||
    log.memory.nextSnapshot() !== undefined
  );
}

/** Builds the next `Ready` and marks its content as handed out. */
export function buildReady(
  state: RaftState,
  last: LastReadyState,
): { readonly ready: Ready; readonly handedOut: LastReadyState } {
  const { log, outbox, softState, hardState } = state;
  const work: StorageWork = {
    hardState: sameHardState(hardState, last.hardState) ? undefined : hardState,
    entries: log.memory.nextEntries(),
    snapshot: log.memory.nextSnapshot(),
    committedEntries: log.nextCommitted(),
  };
  const ready: Ready = {
    softState: sameSoftState(softState, last.softState) ? undefined : softState,
    readStates: outbox.readStates,
    messages: outbox.messages.concat(storageMessages(state, work)),
    mustSync:
      work.entries.length > 0 ||
      hardState.vote !== last.hardState.vote ||
      hardState.term !== last.hardState.term,
  };
  accept(state, work.committedEntries);
  return { ready, handedOut: { softState, hardState } };
}

interface StorageWork {
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  readonly committedEntries: readonly Entry[];
}

function accept(state: RaftState, committedEntries: readonly Entry[]): void {
  const { log, outbox } = state;
  outbox.messages = [];
  outbox.afterAppend = [];
  outbox.readStates = [];
  log.memory.noteHandedOut();
  const lastCommitted = committedEntries.at(-1);
  if (lastCommitted !== undefined)
    log.acceptApplying(lastCommitted.index, entriesSizeBytes(committedEntries));
}

function storageMessages(state: RaftState, work: StorageWork): Message[] {
  const { afterAppend } = state.outbox;
  const { hardState, entries, snapshot, committedEntries } = work;
  const messages: Message[] = [];
  if (entries.length > 0 || hardState !== undefined || snapshot !== undefined || afterAppend.length > 0) {
    const response = storageAppendResponse(state, work);
    // The leader must handle its own acknowledgement before the entries leave the unstable log.
    const responses = response === undefined ? afterAppend : [...afterAppend, response];
    const append: StorageAppendMessage = {
      type: "MsgStorageAppend",
      to: LocalAppendThread,
      from: state.id,
      term: hardState?.term ?? 0,
      hardState,
      entries,
      snapshot,
      responses,
    };
    messages.push(append);
  }
  if (committedEntries.length > 0) {
    const apply: StorageApplyMessage = {
      type: "MsgStorageApply",
      to: LocalApplyThread,
      from: state.id,
      term: 0,
      entries: committedEntries,
      responses: [storageApplyResponse(state, committedEntries)],
    };
    messages.push(apply);
  }
  return messages;
}

/**
 * The response that confirms that everything handed out so far is durable. It names the last entry of the log and the
 * current term.
 *
 * If the response arrives in a later term, it is ignored. Newer entries may then have replaced some of these, and while
 * they are being written, the storage would still return the old ones. To make up for ignored responses, each response
 * names the last entry whenever any entry is unstable, not only when this step writes entries.
 */
function storageAppendResponse(state: RaftState, work: StorageWork): StorageAppendResponse | undefined {
  const unstable = state.log.lastIndex() > state.log.memory.durableIndex;
  if (!unstable && work.snapshot === undefined) return undefined;
  let index: Index = 0;
  let logTerm = 0;
  if (unstable) ({ index, term: logTerm } = state.log.last());
  return {
    type: "MsgStorageAppendResp",
    to: state.id,
    from: LocalAppendThread,
    term: state.term,
    index,
    logTerm,
    snapshot: work.snapshot,
  };
}

function storageApplyResponse(state: RaftState, entries: readonly Entry[]): StorageApplyResponse {
  return { type: "MsgStorageApplyResp", to: state.id, from: LocalApplyThread, term: 0, entries };
}
