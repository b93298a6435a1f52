/** A cluster in memory for tests. All messages arrive, unless the test drops them. */
import type { Index, MemberId, Term } from "../../../src/base/brand.js";
import { emptyBytes, utf8Bytes } from "../../../src/base/bytes.js";
import { seededRandom } from "../../../src/base/prng.js";
import { ConfChangeTransition, type ConfChangeV2 } from "../../../src/core/raft/changes/conf-change.js";
import { entryConfChange } from "../../../src/core/raft/codec.js";
import type { RaftConfig } from "../../../src/core/raft/config.js";
import { MemoryLog } from "../../../src/core/raft/log-store.js";
import type { Message } from "../../../src/core/raft/message.js";
import { RaftNode } from "../../../src/core/raft/node.js";
import type { ReadState } from "../../../src/core/raft/state.js";
import type { ConfState, Entry, HardState, Snapshot } from "../../../src/core/raft/types.js";
import { EntryType } from "../../../src/core/raft/types.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { etcdShares } from "./etcd-shares.js";
import { SyncStorage, type Work, workOf } from "./storage-work.js";

export interface Options extends Partial<Omit<RaftConfig, "id" | "log">> {
  /** See storage-work.ts. Default: false. */
  readonly asyncStorageWrites?: boolean;
}

export const plainConfig: Omit<RaftConfig, "id" | "log"> = {
  electionTicks: 10,
  applied: 0,
  preVote: false,
  checkQuorum: false,
  stepDownOnRemoval: false,
  appendMessageBytesMax: Number.POSITIVE_INFINITY,
  committedBytesMax: Number.POSITIVE_INFINITY,
  shares: etcdShares,
  inflightMessagesMax: 256,
  bindForwardedProposals: true,
  quietNotices: true,
  earlyCommit: false,
  random: seededRandom(1),
};

export const leaveJointChange: ConfChangeV2 = {
  version: 2,
  transition: ConfChangeTransition.Auto,
  changes: [],
  context: emptyBytes,
};

export function confState(voters: readonly MemberId[], more: Partial<ConfState> = {}): ConfState {
  return { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false, ...more };
}

export function entry(term: Term, index: Index, text = ""): Entry {
  return { term, index, type: EntryType.Normal, data: text === "" ? emptyBytes : utf8Bytes(text) };
}

export function snapshotAt(index: Index, term: Term, members: ConfState): Snapshot {
  return { data: emptyBytes, metadata: { index, term, confState: members } };
}

/** A log that starts with the configuration `members` and contains one entry for each of `terms`, from index 1 on. */
export function logOf(members: ConfState, terms: readonly Term[] = [], hardState?: HardState): MemoryLog {
  const log = new MemoryLog(testMemory.pool);
  log.applySnapshot(snapshotAt(0, 0, members));
  log.append(terms.map((term, at) => entry(term, at + 1, `${term}`)));
  if (hardState !== undefined) log.setHardState(hardState);
  return log;
}

export const payload = (text: string): Uint8Array[] => [utf8Bytes(text)];
export const text = (data: Uint8Array): string => Buffer.from(data).toString();

export class Peer {
  readonly applied: Entry[] = [];
  readonly readStates: ReadState[] = [];
  readonly snapshots: Snapshot[] = [];
  readonly node: RaftNode;
  private readonly storage: SyncStorage | undefined;

  constructor(
    readonly id: MemberId,
    readonly log: MemoryLog,
    options: Options = {},
  ) {
    this.node = new RaftNode({ ...plainConfig, random: seededRandom(id), ...options, id, log });
    this.storage = options.asyncStorageWrites ? undefined : new SyncStorage(this.node);
  }

  get appliedTexts(): string[] {
    return this.applied
      .filter(({ data, type }) => type === EntryType.Normal && data.length > 0)
      .map(({ data }) => text(data));
  }

  /** Processes one `Ready`, including its storage work. The caller must deliver its messages. */
  work(): Work {
    const ready = this.storage?.ready() ?? workOf(this.node.ready());
    if (ready.snapshot !== undefined) this.snapshots.push(ready.snapshot);
    this.readStates.push(...ready.readStates);
    for (const committed of ready.committedEntries) {
      const change = entryConfChange(committed);
      if (change !== undefined) this.node.applyConfChange(change);
      this.applied.push(committed);
    }
    this.storage?.advance();
    return ready;
  }

  /** Processes all work and returns the messages to send. */
  drain(): Message[] {
    const sent: Message[] = [];
    while (this.node.hasReady()) sent.push(...this.work().messages);
    return sent;
  }

  tick(count: number): void {
    for (let done = 0; done < count; done++) this.node.tick();
  }
}

export class Network {
  readonly peers = new Map<MemberId, Peer>();
  /** Returns false for messages that are lost. */
  passes: (message: Message) => boolean = () => true;

  constructor(peers: Iterable<Peer>) {
    for (const peer of peers) this.peers.set(peer.id, peer);
  }

  peer(id: number | bigint): Peer {
    const peer = this.peers.get(BigInt(id));
    if (peer === undefined) throw new Error(`no peer ${id}`);
    return peer;
  }

  node(id: number | bigint): RaftNode {
    return this.peer(id).node;
  }

  /** Delivers messages until no member has work left. */
  run(): void {
    for (let busy = true; busy;) {
      busy = false;
      for (const peer of this.peers.values()) {
        for (const message of peer.drain()) {
          busy = true;
          if (this.passes(message)) this.peers.get(message.to)?.node.step(message);
        }
      }
    }
  }

  elect(id: number): void {
    this.node(id).campaign();
    this.run();
  }

  propose(id: number, ...texts: readonly string[]): void {
    this.node(id).propose(texts.map(utf8Bytes));
    this.run();
  }

  /** Drops all messages from and to these members. */
  isolate(...ids: readonly number[]): void {
    const cut = new Set(ids.map(BigInt));
    this.passes = ({ from, to }) => !cut.has(from) && !cut.has(to);
  }

  heal(): void {
    this.passes = () => true;
  }

  /** Ticks one member once, then delivers all messages. */
  beat(id: number): void {
    this.node(id).tick();
    this.run();
  }

  roles(): string[] {
    return [...this.peers.values()].map(({ node }) => `${node.state.role} ${node.state.term}`);
  }

  lastIndexes(): Index[] {
    return [...this.peers.values()].map(({ node }) => node.state.log.lastIndex());
  }
}

/** A network of members 1 to `count`, all voters. `terms` are the terms of their first log entries. */
export function network(
  count: number,
  options: Options = {},
  terms: readonly (readonly Term[])[] = [],
): Network {
  const ids = Array.from({ length: count }, (_, at) => BigInt(at + 1));
  const peers = ids.map((id, at) => {
    const own = terms[at] ?? [];
    const hardState = { term: own.at(-1) ?? 0, vote: 0n, commit: 0 };
    return new Peer(id, logOf(confState(ids), own, hardState), options);
  });
  return new Network(peers);
}
