/** When a member opens its links. If these fail, a copy speaks as its member, or a restart waits for its own URL. */
import { expect, test, vi } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { ConfChangeType } from "../../../src/core/raft/changes/conf-change.js";
import { encodeConfChange } from "../../../src/core/raft/codec.js";
import { EntryType } from "../../../src/core/raft/types.js";
import { MemberLinks } from "../../../src/member/cluster/member-links.js";

/** m1 of two, whose call at its own URL hangs until `answer` or `refuse`. */
function started(brokenLinks: readonly bigint[], ahead: readonly object[] = []) {
  const members = [1n, 2n].map((id) => ({ id, peerUrls: [`u${id}`] }));
  const membership = { members: () => members, member: () => members[0], isRemoved: () => false };
  const close = vi.fn(async () => {});
  const peers = { setPeers: vi.fn(), close, probeUnlinked: async () => ({ brokenLinks }) };
  const own = { answer: (_answer: object) => {}, refuse: () => {}, probe: () => {}, changed: () => {} };
  const identity = {
    isTwin: false,
    origin: { forcedId: "f" },
    onChange: (changed: () => void) => Object.assign(own, { changed }),
    readOwnUrl() {
      identity.isTwin = true;
      own.changed();
    },
  };
  const every = (_ms: number, probe: () => void) => {
    own.probe = probe;
    return () => {};
  };
  const links = new MemberLinks({ memberId: 1n, heartbeatMs: 100, electionTicks: 10 }, {
    ...{
      core: { applied: 9, ahead, state: { membership }, raft: { state: { log: { committed: 10 } } } },
      driver: { on() {} },
      peers,
      identity,
    },
    ...{ clock: { every }, fail: expect.unreachable },
    describeAt: () => new Promise((answer, refuse) => Object.assign(own, { answer, refuse })),
  } as never);
  return { links, own, peers };
}

test.each<[string, bigint[], (given: ReturnType<typeof started>) => void, boolean]>([
  ["its own port is closed", [], ({ own }) => own.refuse(), true],
  ["a peer calls", [], ({ links }) => links.admit(), true],
  ["a peer has no link to the member", [1n], ({ own }) => own.probe(), true],
  ["the peers have links to the member", [], ({ own }) => own.probe(), false],
  ["the member answers", [], ({ own }) => own.answer({}), false],
])("whether a process opens links when %s", async (_name, brokenLinks, happen, isLinked) => {
  const given = started(brokenLinks);
  await nextTurn();
  expect(given.peers.setPeers).not.toHaveBeenCalled();
  happen(given);
  await nextTurn();
  expect(given.peers.setPeers).toHaveBeenCalledTimes(Number(isLinked));
});

test("a copy that has opened links closes them when the member answers", async () => {
  const { links, own, peers } = started([]);
  links.admit();
  own.answer({});
  await nextTurn();
  expect(peers.close).toHaveBeenCalledOnce();
});

test("a forced member opens no link to one that the end of its log removes", () => {
  const change = { version: 1, id: 0n, type: ConfChangeType.RemoveNode, nodeId: 2n } as const;
  const data = encodeConfChange({ ...change, context: new Uint8Array() });
  const { links, peers } = started([], [{ index: 10, type: EntryType.ConfChange, data }]);
  links.admit();
  expect(peers.setPeers).not.toHaveBeenCalled();
});
