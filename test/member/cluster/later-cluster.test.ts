/** If these fail, old volumes serve beside their own cluster, or a healthy, restored or forced member stops. */
import { expect, test, vi } from "vitest";
import type { ClusterDirectory } from "../../../src/core/ports/peer-rpcs.js";
import { findLaterCluster } from "../../../src/member/cluster/later-cluster.js";

/** Each digit is a member. */
interface Listed {
  readonly voters: string;
  readonly removed?: string;
  readonly forcedId?: string;
  readonly data?: string;
}

interface Scenario {
  readonly own?: Listed;
  readonly other?: Listed;
  readonly caughtUp?: Listed | "no quorum";
}

function answerOf(member: string, { voters, removed = "", forcedId = "", data = "d" }: Listed) {
  const dataIds = Object.fromEntries([...voters, ...removed].map((id) => [id, data + id]));
  return {
    members: [...voters].map((id) => ({ id: BigInt(id), peerUrls: [id] })),
    removed: [...removed].map(BigInt),
    origin: { dataId: data + member, dataIds, forcedId },
  } as unknown as ClusterDirectory;
}

const five = { voters: "12345" };
const forced = { voters: "1", removed: "23", forcedId: "own" };
const grown = (forcedId: string, removed = "23") => ({ voters: "145", removed, forcedId });

async function stops({ own = { voters: "123" }, other = five, caughtUp = own }: Scenario) {
  let list = own;
  const later = await findLaterCluster([answerOf(other.voters.at(-1)!, other)], {
    own: () => ({ ...answerOf("1", list), formerForcedIds: ["former"] }),
    watermarks: { lacked: undefined, read: () => {} },
    catchUp: async () => {
      if (caughtUp !== "no quorum") list = caughtUp;
      return caughtUp !== "no quorum";
    },
  });
  return later !== undefined;
}

test.each<[string, Scenario]>([
  ["a member with a longer list", {}],
  ["a member with a shorter list", { own: five, other: { voters: "345", removed: "12" } }],
  ["a later voter, if it was the only one", { own: { voters: "1" } }],
  ["the cluster that has grown from its force", { own: forced, other: grown("own") }],
  ["that cluster, forced again", { own: forced, other: grown("next") }],
])("a member on an old volume stops for %s", async (_what, scenario) => {
  expect(await stops(scenario)).toBe(true);
});

test.each<[string, Scenario]>([
  ["it only lags", { caughtUp: five }],
  ["it has no quorum, and may have the newer writes", { caughtUp: "no quorum" }],
  ["it has the later list", { own: five, other: { voters: "123" } }],
  ["both lists have changed", { own: { voters: "1236" } }],
  ["it was restored", { own: { voters: "123", data: "restored" } }],
  ["it has left that cluster by force", { own: forced, other: grown("") }],
  ["it has left a forced cluster by force", { own: forced, other: grown("former") }],
  ["another member was forced too", { own: forced, other: grown("other", "2") }],
])("a member keeps serving if %s", async (_what, scenario) => {
  expect(await stops(scenario)).toBe(false);
});

test("the watermarks of a member count, unless it was removed", async () => {
  const read = vi.fn();
  const heard = ["2", "3"].map((member) => answerOf(member, { voters: "123" }));
  await findLaterCluster(heard, {
    own: () => ({ ...answerOf("1", { voters: "12", removed: "3" }), formerForcedIds: [] }),
    watermarks: { lacked: undefined, read },
    catchUp: async () => true,
  });
  expect(read.mock.calls).toEqual([[heard[0]]]);
});
