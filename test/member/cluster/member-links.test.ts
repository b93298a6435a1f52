/** When a member opens its links. If these fail, a copy speaks as its member, or a restart waits for its own URL. */
import { expect, test, vi } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { ConfChangeType } from "../../../src/core/raft/changes/conf-change.js";
import { encodeConfChange } from "../../../src/core/raft/codec.js";
import { EntryType } from "../../../src/core/raft/types.js";
import { MemberLinks } from "../../../src/member/cluster/member-links.js";

interface Scenario {
  readonly brokenLinks?: readonly bigint[];
  readonly applied?: number;
  /** The log is committed up to 10. */
  readonly ahead?: readonly object[];
  readonly forcedId?: string;
  readonly ids?: readonly bigint[];
}

function change(index: number, type: ConfChangeType) {
  const data = encodeConfChange({ version: 1, id: 0n, type, nodeId: 2n, context: new Uint8Array() });
  return { index, type: EntryType.ConfChange, data };
}

const removal = (index: number) => change(index, ConfChangeType.RemoveNode);

/** m1, whose call at its own URL hangs until `answer` or `refuse`. */
function started({
  brokenLinks = [],
  applied = 9,
  ahead = [],
  forcedId = "f",
  ids = [1n, 2n],
}: Scenario = {}) {
  const members = ids.map((id) => ({ id, peerUrls: [`u${id}`] }));
  const membership = { members: () => members, member: () => members[0], isRemoved: () => false };
  const close = vi.fn(async () => {});
  const peers = { setPeers: vi.fn(), close, askUnlinked: async () => ({ brokenLinks }) };
  const own = { answer: (_answer: object) => {}, refuse: () => {}, probe: () => {}, changed: () => {} };
  const identity = {
    isExcluded: false,
    origin: { forcedId },
    onChange: (changed: () => void) => Object.assign(own, { changed }),
    readOwnUrl() {
      identity.isExcluded = true;
      own.changed();
    },
  };
  const stopProbe = vi.fn();
  const every = (_ms: number, probe: () => void) => {
    own.probe = probe;
    return stopProbe;
  };
  const core = { applied, ahead, state: { membership }, raft: { state: { log: { committed: 10 } } } };
  const on = vi.fn();
  const apply = (index: number): void => {
    core.applied = index;
    on.mock.lastCall![2]();
  };
  const links = new MemberLinks({ memberId: 1n, heartbeatMs: 100, electionTicks: 10 }, {
    ...{ core, driver: { on }, peers, identity },
    ...{ clock: { every }, fail: expect.unreachable },
    describeAt: () => new Promise((answer, refuse) => Object.assign(own, { answer, refuse })),
  } as never);
  return { links, own, peers, stopProbe, apply };
}

test.each<[string, bigint[], (given: ReturnType<typeof started>) => void, boolean]>([
  ["its own port is closed", [], ({ own }) => own.refuse(), true],
  ["a peer calls", [], ({ links }) => links.admit(), true],
  ["a peer has no link to the member", [1n], ({ own }) => own.probe(), true],
  ["the peers have links to the member", [], ({ own }) => own.probe(), false],
  ["the member answers", [], ({ own }) => own.answer({}), false],
])("whether a process opens links when %s", async (_name, brokenLinks, happen, isLinked) => {
  const given = started({ brokenLinks });
  await nextTurn();
  expect(given.peers.setPeers).not.toHaveBeenCalled();
  happen(given);
  await nextTurn();
  expect(given.peers.setPeers).toHaveBeenCalledTimes(Number(isLinked));
});

test("a copy that has opened links closes them when the member answers", async () => {
  const { links, own, peers } = started();
  links.admit();
  own.answer({});
  await nextTurn();
  expect(peers.close).toHaveBeenCalledOnce();
});

test.each<[string, Scenario, boolean]>([
  ["removes a member, as after a force", { ahead: [removal(10)] }, false],
  ["removes a member, but was never forced", { ahead: [removal(10)], forcedId: "" }, true],
  ["has an uncommitted removal, which needs a link to commit", { ahead: [removal(11)] }, true],
  ["only adds a member", { ahead: [change(10, ConfChangeType.AddNode)] }, true],
])("whether a process opens links at once if its log %s", (_name, scenario, isLinked) => {
  const { links, peers } = started(scenario);
  links.admit();
  expect(peers.setPeers).toHaveBeenCalledTimes(Number(isLinked));
});

test("a forced member opens its links only after the last of its removals", () => {
  const { links, peers, apply } = started({ applied: 8, ahead: [removal(9), removal(10)] });
  links.admit();
  apply(9);
  expect(peers.setPeers).not.toHaveBeenCalled();
  apply(10);
  expect(peers.setPeers).toHaveBeenCalledOnce();
});

test("a copy of the only member does not look for its original, with which it shares no log", () => {
  expect(started({ ids: [1n] }).peers.setPeers).toHaveBeenCalledOnce();
});

test("the check at the start waits for the call at the own URL, and the probes end with it", async () => {
  const { links, own, stopProbe } = started();
  const checked = vi.fn();
  void links.checked().then(checked);
  await nextTurn();
  expect([checked.mock.calls, stopProbe.mock.calls]).toEqual([[], []]);
  own.refuse();
  await nextTurn();
  expect(checked).toHaveBeenCalledOnce();
  expect(stopProbe).toHaveBeenCalledOnce();
});

test("a member that stops serving for another reason keeps its links", () => {
  const { links, own, peers } = started();
  links.admit();
  own.changed();
  expect(peers.close).not.toHaveBeenCalled();
});

test("an answer that arrives after the stop starts no probes", async () => {
  const { links, own } = started();
  const { probe } = own;
  links.close();
  own.answer({});
  await nextTurn();
  expect(own.probe).toBe(probe);
});
