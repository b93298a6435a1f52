/** If these fail, an operator restarts a second member during a rebuild, because nothing seems wrong. */
import { expect, test } from "vitest";
import { joiningMembers } from "../../src/core/membership/joining-members.js";
import { firstRecord } from "../../src/core/membership/self-managed-record.js";
import { startCluster } from "../../src/embedded/testing.js";
import { type AutomaticChange, AutomaticChange_Kind as Kind } from "../../src/gen/lifecycle.js";
import { run } from "../support/fakes/fake-host.js";

test("after a repair, why and top name the member, and say that no other may fail", async () => {
  await using cluster = await startCluster();
  const [first, , third] = cluster.members;
  const { cluster: calls } = first!.client();
  const { ID } = (await calls.memberList()).members.find(({ name }) => name === third!.name)!;
  await third!.kill();
  // It is refused until the others have been connected for five seconds.
  await expect.poll(() => calls.memberRepair(ID)).toBeDefined();
  const typed = async (...words: string[]): Promise<string> =>
    (await run([...words, `--endpoints=${first!.endpoint}`], { program: "quorate" })).out.toString();
  const said = /! m3 is being rebuilt.*Also: No further member may fail/s;
  await expect.poll(() => typed("why")).toMatch(said);
  await expect
    .poll(() => typed("top", "--once"))
    .toMatch(new RegExp(`m3 +│ rebuilding.*${said.source}`, "s"));
});

test.each([
  [Kind.REPLACE, true],
  [Kind.REBUILD, true],
  [Kind.JOIN, false],
])(
  "a self-managed member that has missed the removal has the name from the log (change %i)",
  (kind, isRebuilt) => {
    const peerUrls = ["http://m3:2380"];
    const learners = [
      { id: 7n, name: "", peerUrls, clientUrls: [], isLearner: true },
      { id: 8n, name: "", peerUrls: ["http://added:2380"], clientUrls: [], isLearner: true },
    ];
    const membership = {
      members: () => learners,
      plans: new Map([[7n, { replaces: 0n }]]),
      selfManaged: { ...firstRecord(3, 3), lastJoin: { kind, name: "m3", peerUrls } as AutomaticChange },
      lastRemovedVoter: undefined,
    };
    expect(joiningMembers(membership)).toEqual([{ id: 7n, name: "m3", isRebuilt }]);
  },
);
