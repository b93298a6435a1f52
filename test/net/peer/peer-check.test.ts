/** If this fails, a member with other data never learns that it was removed, and its repair waits for ever. */
import { expect, test } from "vitest";
import { checkPeer, type PeerCaller, type PeerCheckDeps } from "../../../src/net/peer/peer-check.js";

test("a removed member hears that before anything about its data", async () => {
  const deps: PeerCheckDeps = {
    clusterId: 1n,
    memberId: 1n,
    meet: () => "other data",
    directory: {
      isEmpty: false,
      isMember: (id) => id === 3n,
      isRemoved: (id) => id === 2n,
      noteCaller() {},
      isKnownElsewhere: async () => false,
    },
  };
  const ids = { from: 2n, to: 1n, clusterId: 1n };
  const caller: PeerCaller = { program: "quorate", urls: [], lineage: undefined, featureVersion: 0, ...ids };
  await expect(checkPeer(caller, "member", deps)).rejects.toMatchObject({ kind: "removed" });
  await expect(checkPeer({ ...caller, from: 3n }, "member", deps)).rejects.toMatchObject({
    kind: "mismatch",
  });
});
