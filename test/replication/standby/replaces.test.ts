/** Which of two sites stops. If this fails, both do, neither does, or a standby costs its primary the service. */
import { expect, test } from "vitest";
import { newMessage } from "../../../src/base/new-message.js";
import {
  compareTimelines,
  isOlderCopy,
  promotionId,
  unpromotedId,
} from "../../../src/core/replication/precedence.js";
import { branch, newTimeline, type Timeline } from "../../../src/core/replication/timelines.js";
import { StandbyStatusResponse } from "../../../src/gen/quorate.js";
import { replaces, type SiteState } from "../../../src/replication/standby/fence.js";

type Timelines = readonly Timeline[];

const promoted = (timelines: Timelines, atMs: number): Timelines =>
  branch({ timelines, revision: 7 }, newTimeline(promotionId("0".repeat(16), atMs, 0)), 0);
const repaired = (timelines: Timelines, id: string, revision = 7, first = 0): Timelines =>
  branch({ timelines, revision }, newTimeline(id, first), 0);

const first = [newTimeline("a")];
const forced = repaired(first, "forced", 9);
const restored = repaired(first, "restored");
const failedOver = promoted(first, 200);

/** Each replaces all before it. */
const ascending: readonly Timelines[] = [
  first,
  forced,
  repaired(forced, "forced again", 9),
  restored,
  repaired(first, "restored too"),
  repaired(first, "bumped", 7, 1e15),
  branch({ timelines: first, revision: 8 }, newTimeline("promoted by 0.2", 1_000), 100),
  failedOver,
  repaired(failedOver, "forced after the failover"),
  promoted(forced, 300),
  promoted(failedOver, 400),
];

function site(timelines: Timelines, fields: Partial<StandbyStatusResponse> = {}, url = "there"): SiteState {
  const header = { clusterId: BigInt(url.length), memberId: 1n, revision: 0n, raftTerm: 1n };
  const status = { header, role: "active", histories: [...timelines], ...fields };
  return { status: newMessage(StandbyStatusResponse, status), urls: [url] };
}

const here = (timelines: Timelines, yields = false): SiteState => site(timelines, { yields }, "here");

test("the latest promotion wins, and otherwise the timeline that left the common one first", () => {
  for (const [at, one] of ascending.entries())
    for (const [otherAt, other] of ascending.entries())
      expect(Math.sign(compareTimelines(one, other)), `${at} ${otherAt}`).toBe(Math.sign(at - otherAt));
  expect(compareTimelines(failedOver, [newTimeline("unrelated")])).toBe(0);
});

test("a promotion counts as later than those that the site knows, although its clock is late", () => {
  const resumed = branch(
    { timelines: first, revision: 9 },
    newTimeline(promotionId("f".repeat(16), 1, 200)),
    0,
  );
  expect(compareTimelines(resumed, failedOver)).toBeGreaterThan(0);
});

test("of two primaries exactly one stops, whichever of them yields, unless one may be a copy for a test", () => {
  const states = ascending.flatMap((timelines) => {
    const canYield = /^(forced|restored|bumped)/.test(timelines.at(-1)!.id);
    return (canYield ? [false, true] : [false]).map((yields) => ({ timelines, yields }));
  });
  for (const one of states)
    for (const other of states) {
      const [own, theirs] = [
        here(one.timelines, one.yields),
        site(other.timelines, { yields: other.yields }),
      ];
      const stopping = Number(replaces(theirs, own)) + Number(replaces(own, theirs));
      if (isOlderCopy(one.timelines, other.timelines) || isOlderCopy(other.timelines, one.timelines))
        expect(stopping).toBeLessThan(2);
      else expect(stopping).toBe(one.timelines === other.timelines ? 0 : 1);
    }
});

test("a restored copy stops only the primary that it comes from, and only if that one was away", () => {
  const afterOutage = (other: SiteState): SiteState => ({ ...other, isAfterOutage: true });
  expect(replaces(site(restored), here(first))).toBe(false);
  expect(replaces(site(repaired(failedOver, "copy")), here(failedOver))).toBe(false);
  expect(replaces(site(repaired(first, "same backup", 7, 1_000)), here(restored))).toBe(false);
  expect(replaces(afterOutage(site(restored)), here(forced))).toBe(false);
  expect(replaces(afterOutage(site(restored)), here(first))).toBe(true);
  // "third" may be another name of this site.
  expect(replaces(afterOutage(site(restored, cutOff)), here(first))).toBe(false);
  expect(replaces(afterOutage(site(restored, demotedFor("third"))), here(first))).toBe(false);
  expect(replaces(afterOutage(site(restored, following)), here(first))).toBe(true);
  expect(replaces(site(promoted(restored, 1)), here(first))).toBe(true);
});

test("a primary that release 0.2 has resumed or repaired stops only for a promotion by a later release", () => {
  const id = "1".repeat(16);
  const lost = branch({ timelines: first, revision: 7 }, newTimeline("2".repeat(16)), 100);
  const resumed = repaired(first, id, 7, 1_000);
  expect(replaces(site(lost), here(resumed))).toBe(false);
  expect(replaces(site(failedOver), here(resumed))).toBe(true);
  expect(replaces(site(lost), here(repaired(first, unpromotedId(id))))).toBe(true);
});

test("a restored site with the flag yields to its primary, but not to one that it had replaced", () => {
  expect(replaces(site(first), here(restored, true))).toBe(true);
  expect(replaces(site(forced), here(restored, true))).toBe(true);
  expect(replaces(site(first), here(repaired(failedOver, "restored"), true))).toBe(false);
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
  expect(replaces(other, own)).toBe(stops);
});
