/**
 * Writes what the members of a simulation do as events of etcd-raft's trace validation (state_trace.go), so that the model
 * checker TLC can compare them with the TLA+ specification. Patches the objects of a process, as planted bugs do.
 *
 * Events that state_trace.go does not have, because etcd's `Ready` is one step there:
 * - Ready has `write`: true if a part of it must be written before its votes and acknowledgements are sent
 * - Persisted: the oldest `count` of these writes are durable
 * - Answered: the oldest `count` of these writes hold only a newer commit index, so their messages leave before the write
 * - CommitEarly: a follower commits what the leader has announced (src/core/raft/early-commit.ts)
 * - DuplicateMessage: the network will deliver this message twice
 */
import type { MemberId } from "../../../src/base/brand.js";
import type { MemberCore } from "../../../src/core/member/core.js";
import type { PeerTransport } from "../../../src/core/ports/peer-transport.js";
import {
  ConfChangeType,
  type ConfChangeV2,
  toConfChangeV2,
} from "../../../src/core/raft/changes/conf-change.js";
import { entryConfChange } from "../../../src/core/raft/codec.js";
import { leaderHoldsLease } from "../../../src/core/raft/election.js";
import { isLocalTarget, isResponseType, type Message } from "../../../src/core/raft/message.js";
import type { RaftNode } from "../../../src/core/raft/node.js";
import type { Entry } from "../../../src/core/raft/types.js";

type SpecRole = "StateFollower" | "StateCandidate" | "StateLeader";

interface SpecMessage {
  type: string;
  term: number;
  from: string;
  to: string;
  entries: number;
  logTerm: number;
  index: number;
  commit: number;
  vote: string;
  reject: boolean;
  rejectHint: number;
}

export interface SpecEvent {
  readonly name: string;
  readonly nid: string;
  state: { readonly term: number; readonly vote: string; readonly commit: number };
  role: SpecRole;
  log: number;
  conf: readonly [readonly string[], readonly string[]];
  readonly msg?: SpecMessage;
  prop?: Record<string, unknown>;
}

export interface WatchedProcess {
  readonly process: { readonly alive: boolean };
  readonly core: MemberCore;
  readonly peers: PeerTransport;
}

const receiveNames: Readonly<Partial<Record<Message["type"], string>>> = {
  MsgApp: "ReceiveAppendEntriesRequest",
  MsgHeartbeat: "ReceiveAppendEntriesRequest",
  MsgAppResp: "ReceiveAppendEntriesResponse",
  MsgHeartbeatResp: "ReceiveAppendEntriesResponse",
  MsgVote: "ReceiveRequestVoteRequest",
  MsgVoteResp: "ReceiveRequestVoteResponse",
  MsgSnap: "ReceiveSnapshot",
};

export class SpecRecorder {
  /** The recorder of the simulation that runs now. */
  static current: SpecRecorder | undefined;
  readonly events: SpecEvent[] = [];
  /** Why the trace ends before the simulation. */
  ended: string | undefined;
  /** The last process of each member. */
  readonly members = new Map<MemberId, MemberTrace>();

  constructor(private readonly eventsMax: number) {}

  watch(watched: WatchedProcess): void {
    this.members.set(watched.core.raft.state.id, new MemberTrace(this, watched));
  }

  /** The network will deliver these messages twice. */
  duplicated(messages: readonly Message[]): void {
    for (const message of messages) this.members.get(message.from)?.duplicated(message);
  }

  add(event: SpecEvent): void {
    if (this.ended !== undefined) return;
    this.events.push(event);
    if (this.events.length >= this.eventsMax) this.end("enough events");
  }

  end(why: string): void {
    this.ended ??= why;
  }
}

interface Write {
  state: "waits" | "answered" | "durable";
}

class MemberTrace {
  private readonly raft: RaftNode;
  private readonly id: string;
  private role: SpecRole = "StateFollower";
  private term: number;
  /** The message that is handled now, if the specification knows such messages. */
  private received: { readonly message: Message; readonly term: number } | undefined;
  /** Its event, until the state after it is known. */
  private open: SpecEvent | undefined;
  private readonly writes: Write[] = [];
  private readonly writeOf = new WeakMap<Message, Write>();
  private readonly appends = new WeakMap<Message, SpecEvent>();
  /** The newest append messages that have not left, by where they end. */
  private readonly appendEvents = new Map<string, SpecEvent>();

  constructor(
    private readonly recorder: SpecRecorder,
    private readonly watched: WatchedProcess,
  ) {
    const { core } = watched;
    this.raft = core.raft;
    const { state } = this.raft;
    this.id = String(state.id);
    this.term = state.term;
    this.started();
    this.patchRaft();
    this.patchState();
    this.patchOutput();
  }

  private started(): void {
    const { state } = this.raft;
    const { log } = state;
    const isFirst = !this.recorder.members.has(state.id);
    const prop: Record<string, unknown> = {
      lastTerm: log.last().term,
      learners: state.tracker.config.learners.map(String),
    };
    if (isFirst) {
      // The initial members' entries: each adds one voter.
      const voters: string[] = [];
      prop.boot = [];
      for (let index = log.firstIndex(); index <= log.lastIndex(); index++) {
        const change = changeOf(log.entry(index));
        if (change === undefined)
          this.recorder.end("a new member has other entries than those of the initial members");
        voters.push(...(change?.changes ?? []).map(({ nodeId }) => String(nodeId)));
        (prop.boot as unknown[]).push([...voters]);
      }
    }
    this.add("InitState", { prop });
  }

  private patchRaft(): void {
    const { raft } = this;
    const step = raft.step.bind(raft);
    raft.step = (message) => {
      this.receive(message);
      try {
        return step(message);
      } finally {
        this.settle();
        this.received = undefined;
        this.term = raft.state.term;
      }
    };
    const ready = raft.ready.bind(raft);
    raft.ready = () => {
      const work = ready();
      const write = work.messages.some(({ type }) => type === "MsgStorageAppend");
      const isSeen = work.messages.some(({ type }) => type in receiveNames);
      if (write || isSeen) this.add("Ready", { prop: { write } });
      return work;
    };
  }

  private patchState(): void {
    const { state } = this.raft;
    const { log, tracker } = state;
    const trace = state.trace.bind(state);
    state.trace = (text) => {
      const line = text();
      if (line.startsWith("became follower")) this.becameFollower();
      else if (line.startsWith("became candidate")) {
        this.role = "StateCandidate";
        this.add("BecomeCandidate");
      }
      trace(text);
    };
    const send = state.send.bind(state);
    state.send = (message) => {
      this.send(message);
      send(message);
    };
    const append = log.append.bind(log);
    log.append = (entries) => {
      if (this.role !== "StateLeader") {
        this.role = "StateLeader";
        this.add("BecomeLeader");
      }
      append(entries);
      for (const entry of entries) this.replicate(entry);
    };
    const tryCommit = log.tryCommit.bind(log);
    log.tryCommit = (id, mayCommit) => {
      this.settle();
      const before = log.committed;
      const isNews = tryCommit(id, mayCommit);
      if (id.index > before) this.add("Commit", { prop: { held: log.decided > log.committed } });
      return isNews;
    };
    const commitEarly = log.commitEarly.bind(log);
    log.commitEarly = (index) => {
      this.settle();
      commitEarly(index);
      this.add("CommitEarly");
    };
    const adopt = tracker.adopt.bind(tracker);
    tracker.adopt = (tracked) => {
      adopt(tracked);
      this.adopted();
    };
  }

  duplicated(message: Message): void {
    if (message.type in receiveNames) this.add("DuplicateMessage", { msg: specMessage(message) });
  }

  /** Sees what the driver writes and sends. */
  private patchOutput(): void {
    const { core, peers } = this.watched;
    const turn = core.turn.bind(core);
    core.turn = () => {
      const effects = turn();
      effects.appends.forEach((pending, at) => {
        const write: Write = { state: "waits" };
        this.writes.push(write);
        for (const response of pending.responses) this.writeOf.set(response, write);
        const durable = (): void => {
          pending.durable?.();
          this.persisted(write);
        };
        effects.appends[at] = { ...pending, durable };
      });
      return effects;
    };
    const step = core.step.bind(core);
    core.step = (event) => {
      if (event.type === "persisted") for (const response of event.responses) this.leaves(response);
      step(event);
    };
    const send = peers.send.bind(peers);
    peers.send = (messages) => {
      for (const message of messages) this.leaves(message);
      send(messages);
    };
    const sendSnapshot = peers.sendSnapshot.bind(peers);
    peers.sendSnapshot = (message, snapshot) => {
      this.add("SendSnapshot", { msg: specMessage(message) });
      return sendSnapshot(message, snapshot);
    };
  }

  private add(name: string, more: Partial<SpecEvent> = {}): SpecEvent {
    this.settle();
    const event: SpecEvent = { name, nid: this.id, ...this.now(), ...more };
    if (this.watched.process.alive) this.recorder.add(event);
    this.term = this.raft.state.term;
    return event;
  }

  private now(): Pick<SpecEvent, "state" | "role" | "log" | "conf"> {
    const { term, vote, log, tracker } = this.raft.state;
    const { voters, votersOutgoing } = tracker.config;
    return {
      state: { term, vote: String(vote), commit: log.committed },
      role: this.role,
      log: log.lastIndex(),
      conf: [voters.map(String), votersOutgoing.map(String)],
    };
  }

  /** The message that is handled has had all its effects on the state, or the next event begins. */
  private settle(): void {
    const { open } = this;
    this.open = undefined;
    // The last vote changes the role, which is an event of its own.
    if (open !== undefined && open.msg?.type !== "MsgVoteResp") open.prop = { post: this.now() };
  }

  private receive(message: Message): void {
    const { state } = this.raft;
    // An old leader gets no answer to its snapshot.
    if (message.type === "MsgSnap" && message.term < state.term) return;
    const name = receiveNames[message.type];
    if (name === undefined || isLocalTarget(message.from)) return;
    if (isResponseType(message.type) && !state.tracker.progress.has(message.from)) return;
    // To the specification, a vote request that is ignored is lost.
    if (message.type === "MsgVote" && message.term > state.term && leaderHoldsLease(state, message)) return;
    const event = this.add(name, { msg: specMessage(message) });
    this.received = { message, term: state.term };
    this.open = event;
  }

  private becameFollower(): void {
    const before = this.role;
    this.role = "StateFollower";
    const { received } = this;
    const { term } = this.raft.state;
    // In the specification these messages change the role by themselves.
    if (received !== undefined) {
      const { message } = received;
      if (message.term > received.term || isFromLeader.has(message.type)) return;
    }
    // Other messages can bring a new term too: refused pre-votes, forwarded proposals.
    if (term > this.term) this.add("BecomeFollower", { prop: { learned: true } });
    else if (before !== "StateFollower") this.add("BecomeFollower", { prop: { learned: false } });
  }

  private send(message: Message): void {
    const toSelf = message.to === message.from;
    switch (message.type) {
      case "MsgApp": {
        const event = this.add("SendAppendEntriesRequest", { msg: specMessage(message) });
        this.appends.set(message, event);
        this.appendEvents.set(endOf(message, message.entries.length > 0), event);
        return;
      }
      case "MsgHeartbeat":
        this.add("SendAppendEntriesRequest", { msg: specMessage(message) });
        return;
      case "MsgAppResp":
        if (toSelf) this.add("SendAppendEntriesResponse", { msg: specMessage(message) });
        return;
      case "MsgVote":
        this.add("SendRequestVoteRequest", { msg: specMessage(message) });
        return;
      case "MsgVoteResp":
        if (toSelf) this.add("SendRequestVoteResponse", { msg: specMessage(message) });
    }
  }

  private replicate(entry: Entry): void {
    const changes = changeOf(entry)?.changes ?? [];
    if (changes.length > 1) this.recorder.end("a joint configuration");
    const [change] = changes;
    const action = change && actions[change.type];
    if (action === undefined) this.add("Replicate", { log: entry.index });
    else {
      const cc = { changes: [{ nid: String(change!.nodeId), action }] };
      this.add("ChangeConf", { log: entry.index, prop: { cc } });
    }
  }

  private adopted(): void {
    const { core } = this.watched;
    // The configuration of a snapshot comes with its message.
    if (this.received?.message.type === "MsgSnap") return;
    const { log, tracker } = this.raft.state;
    const index = core.applied + 1;
    const [change] = changeOf(log.entry(index))?.changes ?? [];
    if (change === undefined || actions[change.type] === undefined) return;
    const { voters, learners } = tracker.config;
    const isIn = [...voters, ...learners].includes(change.nodeId);
    const isRefused = isIn === (change.type === ConfChangeType.RemoveNode);
    const cc = { newconf: voters.map(String) };
    this.add("ApplyConfChange", { prop: { cc, index, refused: isRefused } });
  }

  private persisted(write: Write): void {
    if (!this.watched.process.alive) return;
    const count = this.writes.indexOf(write) + 1;
    this.writes.splice(0, count);
    write.state = "durable";
    const last = this.recorder.events.at(-1);
    if (last?.name === "Persisted" && last.nid === this.id && this.recorder.ended === undefined)
      (last.prop as { count: number }).count += count;
    else this.add("Persisted", { prop: { count } });
  }

  private leaves(message: Message): void {
    const write = this.writeOf.get(message);
    if (write?.state === "waits") {
      const count = this.writes.indexOf(write) + 1;
      for (const each of this.writes.slice(0, count)) each.state = "answered";
      this.add("Answered", { prop: { count } });
    }
    if (message.type !== "MsgApp") return;
    const end = endOf(message, message.entries.length > 0);
    if (this.appendEvents.get(end) === this.appends.get(message)) this.appendEvents.delete(end);
  }
}

const isFromLeader: ReadonlySet<string> = new Set<Message["type"]>(["MsgApp", "MsgHeartbeat", "MsgSnap"]);

const actions: Readonly<Partial<Record<ConfChangeType, string>>> = {
  [ConfChangeType.AddNode]: "AddNewServer",
  [ConfChangeType.RemoveNode]: "RemoveServer",
  [ConfChangeType.AddLearnerNode]: "AddLearner",
};

function changeOf(entry: Entry): ConfChangeV2 | undefined {
  const change = entryConfChange(entry);
  return change && toConfChangeV2(change);
}

function endOf(message: Message & { readonly type: "MsgApp" }, hasEntries: boolean): string {
  const { to, term, index, entries, commit } = message;
  return `${to} ${term} ${index + entries.length} ${commit} ${hasEntries}`;
}

function specMessage(message: Message): SpecMessage {
  const { type, term, from, to } = message;
  const all = {
    type,
    term,
    from: String(from),
    to: String(to),
    entries: 0,
    logTerm: 0,
    index: 0,
    commit: 0,
    vote: "0",
    reject: false,
    rejectHint: 0,
  };
  switch (message.type) {
    case "MsgApp": {
      const { index, logTerm, entries, commit } = message;
      // The specification names no more than the receiver can commit.
      const end = index + entries.length;
      return { ...all, index, logTerm, entries: entries.length, commit: Math.min(commit, end) };
    }
    case "MsgSnap":
      return { ...all, entries: message.snapshot.metadata.index };
    case "MsgHeartbeat":
      return { ...all, commit: message.commit };
    case "MsgAppResp": {
      const { index, reject, rejectHint, logTerm } = message;
      return { ...all, index, reject, rejectHint, logTerm };
    }
    case "MsgVote":
      return { ...all, index: message.index, logTerm: message.logTerm };
    case "MsgVoteResp":
      return { ...all, reject: message.reject };
    default:
      return all;
  }
}
