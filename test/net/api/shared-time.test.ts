/** If these fail, enough clients of one call make turns so long that others lose their leases. */

import { expect, test } from "vitest";
import { Later } from "../../../src/base/async/later.js";
import { anonymous, type Caller, ownServer } from "../../../src/core/auth/caller.js";
import type { Member } from "../../../src/member/contract.js";
import type { ServiceMethod, UnaryService } from "../../../src/net/api/service.js";
import { sharingTime } from "../../../src/net/api/shared-time.js";
import { patientCall } from "../../support/fakes/callers.js";
import { testLoop } from "../../support/fakes/test-loop.js";
import { everyMethod } from "./every-method.js";

const methods = everyMethod({} as Member);
const named = (name: string): ServiceMethod => methods.find(({ path }) => path.endsWith(`/${name}`))!;

/** Calls `method` in a turn that has no time left. Returns what its handler has seen so far. */
function inFullTurn(method: ServiceMethod, request: unknown, call = patientCall) {
  let nowMs = 0;
  const loop = testLoop({ nowMs: () => nowMs });
  loop.begin({}, () => (nowMs += 1_000));
  const seen: unknown[] = [];
  const handle = (given: unknown) => seen.push(given);
  const shared = sharingTime({ ...method, handle } as ServiceMethod, loop) as UnaryService<unknown, unknown>;
  const caller: Caller = { identity: anonymous, untilMs: Number.POSITIVE_INFINITY, way: "grpc", call };
  return { seen, answer: shared.handle(request, caller, call, () => caller) };
}

const get = [0x0a, 1, 0x61];
const list = [...get, 0x12, 1, 0x62];
/** The field of RequestOp is 1 for a range, and 2 for a put. */
const txn = (field: number, op: number[]): number[] => [0x12, op.length + 2, field * 8 + 2, op.length, ...op];

test.each([
  ["Range", "waits", list],
  ["RangeStream", "waits", list],
  ["Txn", "waits", txn(1, list)],
  ["LeaseLeases", "waits", []],
  ["LeaseTimeToLive", "waits", []],
  ["HashKV", "waits", []],
  ["MemberLoad", "waits", []],
  ["Range", "passes", get],
  ["Put", "passes", get],
  ["Txn", "passes", txn(2, get)],
  ["Status", "passes", []],
])("in a full turn, %s %s", async (name, verdict, bytes) => {
  const method = named(name);
  const { seen, answer } = inFullTurn(method, method.decode(Uint8Array.from(bytes)));
  expect(seen.length === 0 ? "waits" : "passes").toBe(verdict);
  await answer;
  expect(seen).toHaveLength(1);
});

test("a request that waits does not stay in the memory of the transport", async () => {
  const bytes = Uint8Array.from(txn(1, list));
  const { seen, answer } = inFullTurn(named("Txn"), named("Txn").decode(bytes));
  bytes.fill(0);
  await answer;
  expect([...(seen[0] as { body: Uint8Array }).body]).toEqual(txn(1, list));
});

test("a request whose client has gone meanwhile takes no time", async () => {
  const { seen, answer } = inFullTurn(named("LeaseLeases"), {}, { ...patientCall, cancelled: true });
  await expect(answer).rejects.toThrow("context canceled");
  expect(seen).toEqual([]);
});

test("the time of an answer counts also where the handler leaves it to its listener", () => {
  let nowMs = 0;
  const loop = testLoop({ nowMs: () => nowMs });
  const handle = () => Later.of(undefined).map(() => (nowMs += 1_000));
  const method = sharingTime({ ...named("LeaseLeases"), handle } as ServiceMethod, loop);
  (method as UnaryService<unknown, unknown>).handle({}, ownServer, patientCall, () => ownServer);
  expect(loop.hasTime).toBe(false);
});
