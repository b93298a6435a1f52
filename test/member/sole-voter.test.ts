/** Member 1 was forced, which removed 2 and 3. It is still alone, and hears of a cluster in which 4 votes. */
import { expect, test } from "vitest";
import { RolledBackError } from "../../src/core/raft/follower-log.js";
import { checkVoters } from "../../src/member/start/sole-voter.js";

function hear(forcedId: string, removed: readonly bigint[]): () => void {
  const ownRemoved = [2n, 3n];
  const membership = { removedIds: () => ownRemoved, isRemoved: (id: bigint) => ownRemoved.includes(id) };
  const parts = { identity: { origin: { dataId: "a", forcedId: "own" } }, core: { state: { membership } } };
  const members = [{ id: 4n, name: "m4", isLearner: false }];
  const directory = { origin: { dataIds: { 1: "a" }, forcedId }, members, removed };
  return () => checkVoters({ memberId: 1n, parts } as never, directory as never);
}

test("a sole voter stops for its own future, also if that was forced again", () => {
  expect(hear("own", [2n, 3n])).toThrow(RolledBackError);
  expect(hear("later", [2n, 3n])).toThrow(RolledBackError);
  expect(hear("later", [1n, 2n, 3n])).toThrow(RolledBackError);
});

test("the cluster that it has left by force does not stop it", () => {
  expect(hear("", [2n, 3n])).not.toThrow();
  expect(hear("earlier", [2n])).not.toThrow();
});
