/** Which of two sites stops. If this fails, both do, neither does, or a standby costs its primary the service. */
import { expect, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import {
  hasAllWrites,
  promotionId,
  supersedes,
  unpromotedId,
} from "../../../src/core/timelines/precedence.js";
import { branch, newTimeline, type Timeline } from "../../../src/core/timelines/timelines.js";
import { adopts, hasReplaced, type SiteState } from "../../../src/extensions/standby/fence.js";
import { StandbyStatusResponse } from "../../../src/gen/quorate.js";

type Timelines = readonly Timeline[];

const promoted = (timelines: Timelines, atMs: number): Timelines =>
  branch({ timelines, revision: 7 }, newTimeline(promotionId("0".repeat(16), atMs, 0)), 0);
const repaired = (timelines: Timelines, id: string, revision = 7, first = 0): Timelines =>
  branch({ timelines, revision }, newTimeline(id, first), 0);

const first = [newTimeline("a")];
const forced = repaired(first, "forced", 9);
const restored = repaired(first, "restored");
const failedOver = promoted(first, 200);

/** Each history replaces those of the earlier rows, and none of its own row. */
const ranks: readonly (readonly Timelines[])[] = [
  [first, forced, repaired(forced, "forced again", 9), restored, repaired(first, "bumped", 7, 1e15)],
  [branch({ timelines: first, revision: 8 }, newTimeline("promoted by 0.2", 1_000), 100)],
  [failedOver, repaired(failedOver, "forced after the failover")],
  [promoted(forced, 300)],
  [promoted(failedOver, 400)],
];

function site(timelines: Timelines, fields: Partial<StandbyStatusResponse> = {}, url = "there"): SiteState {
  const header = { clusterId: BigInt(url.length), memberId: 1n, revision: 7n, raftTerm: 1n };
  const status = { header, role: "active", histories: [...timelines], ...fields };
  return { status: newMessage(StandbyStatusResponse, status), urls: [url] };
}

const here = (timelines: Timelines, yields = false): SiteState => site(timelines, { yields }, "here");

test("a primary stops for a later promotion, and for no restore or forced cluster", () => {
  const all = ranks.flatMap((row, rank) => row.map((timelines) => ({ timelines, rank })));
  for (const one of all)
    for (const other of all)
      expect(hasReplaced(site(one.timelines), here(other.timelines))).toBe(one.rank > other.rank);
  expect(hasReplaced(site(failedOver), here([newTimeline("unrelated")]))).toBe(false);
});

test("a promotion counts as later than those that the site knows, although its clock is late", () => {
  const resumed = branch(
    { timelines: first, revision: 9 },
    newTimeline(promotionId("f".repeat(16), 1, 200)),
    0,
  );
  expect(supersedes(resumed, failedOver)).toBe(true);
});

test("a primary that release 0.2 has resumed or repaired stops only for a promotion by a later release", () => {
  const id = "1".repeat(16);
  const lost = branch({ timelines: first, revision: 7 }, newTimeline("2".repeat(16)), 100);
  const resumed = repaired(first, id, 7, 1_000);
  expect(hasReplaced(site(lost), here(resumed))).toBe(false);
  expect(hasReplaced(site(failedOver), here(resumed))).toBe(true);
  expect(hasReplaced(site(lost), here(repaired(first, unpromotedId(id))))).toBe(true);
});

test.for([
  ["its primary", site(first), here(restored, true), true],
  ["its primary after a failover", site(failedOver), here(restored, true), true],
  ["a restore of an older backup", site(repaired(first, "older", 5)), here(restored, true), false],
  ["a primary that it had replaced", site(first), here(repaired(failedOver, "restored"), true), false],
  ["a standby", site(first, { role: "standby" }), here(restored, true), false],
  ["an unrelated cluster", site([newTimeline("unrelated")]), here(restored, true), false],
  ["itself", site(restored), here(restored, true), false],
  ["its primary, after a write", site(first), here(restored), false],
] as const)("whether a restored site with the flag follows %s", ([, other, own, follows]) => {
  expect(adopts(other, own)).toBe(follows);
});

test("of two equal restored sites that name each other, one follows", () => {
  const [one, other] = [here(restored, true), site(repaired(first, "restored too"), { yields: true })];
  expect(adopts(one, other)).not.toBe(adopts(other, one));
});

test("the bump of a restore is no write", () => {
  const timelines = repaired(first, "bumped", 7, 1_000);
  const primary = { timelines: first, revision: 9 };
  expect(hasAllWrites(primary, { timelines, revision: 1_000 })).toBe(true);
  expect(hasAllWrites(primary, { timelines, revision: 1_001 })).toBe(false);
});

const following = { role: "standby", timeMs: 1n, firstRevision: 9n, others: ["third"] };
const cutOff = { ...following, firstRevision: 0n };
const demotedFor = (...others: string[]) => ({ role: "handed over", others });

test.for([
  ["the standby of a third site", site(failedOver, following), here(forced), true],
  ["the same after the loss of that site", site(failedOver, cutOff), here(first), true],
  ["a site that has handed over to a third one", site(failedOver, demotedFor("third")), here(forced), true],
  ["its own standby, after a restore of an older backup", site(failedOver, cutOff), here(restored), false],
  ["a standby that has found a restored copy", site(restored, following), here(first), false],
  ["its own standby, while it yields", site(first, following), here(forced, true), false],
  [
    "the loser that begins to follow it",
    site(failedOver, { role: "standby", others: ["third"] }),
    here(first),
    false,
  ],
  ["a site that has handed over to it", site(failedOver, demotedFor("here")), here(first), false],
  ["a demoted site that hides its successor", site(failedOver, demotedFor()), here(first), false],
  ["a standby that hides its primary", site(failedOver, { ...following, others: [] }), here(first), false],
  ["a standby that names only it", site(failedOver, { ...cutOff, others: ["here"] }), here(first), false],
  [
    "a third site's standby with an old flag",
    site(failedOver, { ...cutOff, others: ["here", "third"] }),
    here(first),
    true,
  ],
  [
    "a site that has yielded to it",
    site(restored, { ...demotedFor("third"), yields: true }),
    here(first),
    false,
  ],
] as const)("whether a primary is stopped by %s", ([, other, own, stops]) => {
  expect(hasReplaced(other, own)).toBe(stops);
});
