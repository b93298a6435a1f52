/** If the operator cannot read the product's advice, the runs still pass by the manual, and test much less. */
import { expect, test } from "vitest";
import { survivorConflict } from "../../../src/core/identity/conflicts.js";
import { stepsFor } from "../../support/manual/advised-commands.js";

test("the operator finds each way out of a conflict, and may repair the member that is blamed", () => {
  const members = [1n, 2n, 3n].map((id) => ({
    id,
    name: `m${id}`,
    peerUrls: [],
    clientUrls: id === 1n ? [] : [`http://10.0.0.${id}:2379`],
    isLearner: false,
  }));
  const origin = { dataIds: { 2: "d2", 3: "d3" }, forcedId: "" } as never;
  const sides = { single: undefined, peers: { members, origin }, initialMembers: undefined };
  expect(stepsFor(survivorConflict(members[0]!, sides))).toEqual([
    {
      kind: "command",
      words: ["quorate", "member", "remove", "1", "--endpoints=http://10.0.0.2:2379,http://10.0.0.3:2379"],
    },
    { kind: "restart", names: ["m1"], flag: "--force-new-cluster" },
    { kind: "restart", names: ["m2", "m3"], flag: "--discard-data=d2,d3" },
    { kind: "command", words: ["etcdctl", "member", "repair", "m1"] },
  ]);
});
