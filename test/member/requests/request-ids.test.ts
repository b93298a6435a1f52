/** If these fail, a client gets the answer to another client's request. */

import { describe, expect, test } from "vitest";
import type { Later } from "../../../src/base/async/later.js";
import type { RequestId } from "../../../src/base/brand.js";
import { Histogram } from "../../../src/base/etcd/metrics.js";
import { type Random, seededRandom } from "../../../src/base/prng.js";
import { RequestTimes } from "../../../src/core/apply/request-times.js";
import type { ApplyResult } from "../../../src/core/apply/result.js";
import { type CoreEvent, noEffects } from "../../../src/core/member/events.js";
import { RequestIds } from "../../../src/member/requests/request-ids.js";
import type { MemberRequests } from "../../../src/member/requests/requests.js";
import { patientClient } from "../../support/fakes/callers.js";
import { fakeDriver } from "../fakes.js";
import { requestsWith } from "./fake-parts.js";

describe("ids of requests", () => {
  test("differ between members and between starts of a member, because logs may still hold earlier ones", () => {
    const before = new RequestIds(0x1234n, seededRandom(1));
    const after = new RequestIds(0x1234n, seededRandom(2));
    const other = new RequestIds(0x1235n, seededRandom(1));
    const ids = new Set<bigint>();
    for (let number = 1; number <= 1_000; number++)
      for (const member of [before, after, other]) ids.add(member.of(number));
    expect(ids.size).toBe(3_000);
    for (const id of ids) expect(id > 0n && id < 1n << 64n).toBe(true);
  });

  test("lead back to the request, but not if they belong to another member or an earlier start", () => {
    const ids = new RequestIds(0xfedc_ba98_7654_f234n, seededRandom(1));
    for (const number of [1, 255, 256, 1_000_000, 2 ** 40]) expect(ids.numberOf(ids.of(number))).toBe(number);
    expect(ids.numberOf(new RequestIds(0x1235n, seededRandom(1)).of(7))).toBeUndefined();
    expect(ids.numberOf(0n)).toBeUndefined();
    const earlier = new RequestIds(0xf234n, seededRandom(2));
    expect(ids.numberOf(earlier.of(7))).toBeGreaterThan(2 ** 40);
  });

  test("continue at zero after the largest number", () => {
    const last: Random = { below: (bound) => bound - 1, fraction: () => 0 };
    const ids = new RequestIds(0x1234n, last);
    expect(ids.of(0)).toBe(0x1234_ffff_ffff_ffffn);
    expect(ids.of(2)).toBe(0x1234_0000_0000_0001n);
    for (const number of [1, 2, 1_000_000]) expect(ids.numberOf(ids.of(number))).toBe(number);
  });

  test("an entry from before a restart answers no new request, even if the clock shows the time of the earlier start again", async () => {
    const lost = propose(startMember(1_700_000_004_673, seededRandom(1)));
    const after = startMember(1_700_000_004_673, seededRandom(2));
    const own = propose(after);
    applied(after, lost.id, { kind: "compaction", revision: 5 });
    expect(after.requests.proposalsPending).toBe(1);
    applied(after, own.id, { kind: "compaction", revision: 6 });
    await expect(own.answer).resolves.toEqual({ kind: "compaction", revision: 6 });
  });
});

/** A member that has just started, and the events that it gave its driver. */
interface Started {
  readonly requests: MemberRequests;
  readonly events: CoreEvent[];
}

const requestTimes = new RequestTimes(() => new Histogram([]));

function startMember(wallMs: number, random: Random): Started {
  const events: CoreEvent[] = [];
  const clock = { nowMs: () => wallMs, monotonicMs: () => 0 };
  const driver = fakeDriver((event) => events.push(event));
  const options = { memberId: 2n, requestBytesMax: 1_000, requestTimeoutMs: 1_000 };
  const core = {
    raft: { state: { tracker: { config: { voters: [1n] } } } },
    state: { auth: {}, membership: {} },
  };
  // A proposal goes only to the driver, so the other dependencies are never used.
  const deps = { core, clock, driver, random, requestTimes };
  return { requests: requestsWith(options, deps), events };
}

/** The kind of the request does not matter, because it is never applied. */
function propose({ requests, events }: Started): { id: RequestId; answer: Later<ApplyResult> } {
  const answer = requests.propose(4, new Uint8Array(), patientClient);
  const event = events.at(-1);
  if (event?.type !== "propose") throw new Error("nothing was proposed");
  return { id: event.id, answer };
}

function applied({ requests }: Started, id: RequestId, outcome: ApplyResult): void {
  requests.observe({ ...noEffects(), applied: [{ id, field: 4, outcome }] });
}
