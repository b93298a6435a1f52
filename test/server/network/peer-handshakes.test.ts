/** If these fail, members on a starved machine never connect to each other, and the cluster has no leader. */
import "../../support/vitest/own-modules.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { PeerHandshakes } from "../../../src/server/network/peer-handshakes.js";

const timeoutMs = 7_000;

interface Attempt {
  readonly signal: AbortSignal;
  accept(): void;
  refuse(): void;
  readonly close: () => void;
}

/** Oldest first, as in the peer's accept queue. */
let attempts: Attempt[];
let handshakes: PeerHandshakes<Attempt>;
const onIdle = vi.fn();

beforeEach(() => {
  vi.useFakeTimers();
  onIdle.mockClear();
  attempts = [];
  const open = (signal: AbortSignal) =>
    new Promise<Attempt>((resolve, reject) => {
      const attempt: Attempt = {
        signal,
        accept: () => resolve(attempt),
        refuse: () => reject(new Error("refused")),
        close: vi.fn(),
      };
      signal.addEventListener("abort", attempt.refuse);
      attempts.push(attempt);
    });
  handshakes = new PeerHandshakes({ open, overdueMs: timeoutMs, onIdle });
});
afterEach(() => void vi.useRealTimers());

/** Dials again after each failure, as a lane does. */
const lane = (): Promise<Attempt> => handshakes.connect(timeoutMs).catch(lane);
const pending = (): readonly Attempt[] => attempts.filter(({ signal }) => !signal.aborted);

test("a handshake that takes minutes succeeds, and few attempts are open meanwhile", async () => {
  const lanes = Promise.all([lane(), lane()]);
  await vi.advanceTimersByTimeAsync(120_000);
  expect(pending()).toHaveLength(4);
  for (const attempt of attempts.slice(0, 2)) attempt.accept();
  expect(await lanes).toEqual(attempts.slice(0, 2));
  await vi.advanceTimersByTimeAsync(3_000);
  expect(pending()).toEqual(attempts.slice(0, 2));
  expect(onIdle).toHaveBeenCalled();
});

test("members on a starved host dial a peer no faster than it accepts, once in each turn", async () => {
  const [turnMs, turns, dialingMembers] = [3_000, 200, 6];
  vi.stubGlobal("setImmediate", (run: () => void) => setTimeout(run, turnMs));
  for (let callers = 0; callers < 3; callers++) void lane();
  await vi.advanceTimersByTimeAsync(turns * turnMs);
  vi.unstubAllGlobals();
  expect(dialingMembers * attempts.length).toBeLessThan(turns);
});

test("a proxy that has lost all attempts for minutes is dialed again within one timeout", async () => {
  const connected = lane();
  await vi.advanceTimersByTimeAsync(300_000);
  const lost = attempts.length;
  await vi.advanceTimersByTimeAsync(timeoutMs + 100);
  attempts[lost]!.accept();
  expect(await connected).toBe(attempts[lost]);
});

test("a lost attempt delays the connection by one timeout only", async () => {
  const connected = lane();
  await vi.advanceTimersByTimeAsync(timeoutMs + 100);
  attempts[1]!.accept();
  expect(await connected).toBe(attempts[1]);
  attempts[0]!.accept();
  await vi.advanceTimersByTimeAsync(0);
  expect(attempts[0]!.close).toHaveBeenCalled();
});

test("impatient callers do not flood the peer's accept queue", async () => {
  const failures: Promise<unknown>[] = [];
  for (let count = 0; count < 50; count++) {
    failures.push(handshakes.connect(500).catch((error: Error) => error.message));
    await vi.advanceTimersByTimeAsync(100);
  }
  expect(attempts).toHaveLength(5);
  await vi.advanceTimersByTimeAsync(500);
  expect(new Set(await Promise.all(failures))).toEqual(new Set(["no connection within 500 ms"]));
});

test("a refusal reaches the caller at once", async () => {
  const connected = handshakes.connect(timeoutMs);
  attempts[0]!.refuse();
  await expect(connected).rejects.toThrow("refused");
  expect(attempts).toHaveLength(1);
});

test("the lanes do not wait for the lost attempt of a caller that has given up", async () => {
  const probe = handshakes.connect(1_000).catch(() => {});
  await vi.advanceTimersByTimeAsync(1_100);
  await probe;
  const lanes = Promise.all([lane(), lane()]);
  expect(attempts).toHaveLength(3);
  for (const attempt of attempts.slice(1)) attempt.accept();
  expect(await lanes).toEqual(attempts.slice(1));
});
