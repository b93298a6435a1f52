/** Programs give one abort signal to all that they do. Node.js must not warn them of a memory leak. */
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { onAbort } from "../../src/base/async/on-abort.js";
import { connect } from "../../src/client/index.js";
import { Mutex, openSession } from "../../src/client/recipes/index.js";
import { startServer } from "../../src/embedded/testing.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const warnings: string[] = [];
const note = ({ name }: Error): number => warnings.push(name);

const server = forAllTests(startServer, "stop");
const client = forAllTests(() => connect({ endpoints: [server.endpoint] }), "close");
beforeAll(() => {
  process.on("warning", note);
});
afterAll(() => {
  process.off("warning", note);
});
beforeEach(() => {
  warnings.length = 0;
});

const eleven = Array.from({ length: 11 }, (_, index) => `k${index}`);
/** Warnings are emitted in the next tick. */
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test.each<[string, (signal: AbortSignal) => Promise<unknown>]>([
  ["calls", (signal) => Promise.all(eleven.map((key) => client.kv.put(key, "v", { signal })))],
  ["watches", (signal) => Promise.all(eleven.map((key) => client.watch(key, { signal }).ready()))],
  ["leases", (signal) => Promise.all(eleven.map(() => client.leases.keep(60, { signal })))],
])("eleven %s with one signal", async (_what, act) => {
  const controller = new AbortController();
  await act(controller.signal);
  controller.abort();
  await settled();
  expect(warnings).toEqual([]);
});

test("eleven locks of a session with one signal, and eleven listeners of its loss and of a lock's", async () => {
  await using session = await openSession(client);
  const { signal } = new AbortController();
  const locks = await Promise.all(eleven.map((name) => new Mutex(session, name).lock({ signal })));
  let told = 0;
  for (const held of locks) held.lost.addEventListener("abort", () => told++);
  for (const _ of eleven) session.lost.addEventListener("abort", () => told++);
  for (const _ of eleven) locks[0]!.lost.addEventListener("abort", () => told++);
  await session.close();
  await settled();
  expect([told, warnings]).toEqual([33, []]);
});

test("each listener is called once, unless it has left, or at once if it comes late", () => {
  const controller = new AbortController();
  const calls: string[] = [];
  const leave = onAbort(controller.signal, () => calls.push("left"));
  leave();
  onAbort(controller.signal, () => calls.push("stays"));
  // A second time, it must not take the others with it.
  leave();
  controller.abort();
  onAbort(controller.signal, () => calls.push("late"));
  expect(calls).toEqual(["stays", "late"]);
});
