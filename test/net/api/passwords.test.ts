/**
 * If these fail, log-ins pile up behind clients that have gone or behind one busy address, a search for passwords is fast, or
 * the time of an answer tells which users exist.
 */
import { beforeEach, expect, test } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { storeError } from "../../../src/base/etcd/errors.js";
import { limits } from "../../../src/base/limits.js";
import type { PasswordHasher } from "../../../src/net/api/auth/hash-queue.js";
import { type LoginAttempt, Passwords } from "../../../src/net/api/auth/passwords.js";

const call = { cancelled: false, onCancel: () => {}, peer: "192.0.2.1:1000" };
const other = { cancelled: false, onCancel: () => {}, peer: "192.0.2.2:1000" };
const hash = `$2a$04$${"x".repeat(53)}`;
const logIn = (password: string, changes: Partial<LoginAttempt> = {}): LoginAttempt => ({
  user: "app",
  password,
  hash,
  decoy: undefined,
  ...changes,
});

/** Its hash for the password "right" is `hash`. Each job waits until `next` is called. */
class TestHasher implements PasswordHasher {
  readonly threads = 1;
  readonly begun: { readonly password: string; readonly salt: string | number }[] = [];
  private readonly waiting: (() => void)[] = [];

  hash(password: string, salt: string | number): Promise<string> {
    this.begun.push({ password, salt });
    return new Promise((resolve) =>
      this.waiting.push(() => resolve(password === "right" ? hash : hash.replaceAll("x", "y"))),
    );
  }

  async next(): Promise<void> {
    while (this.waiting.length === 0) await nextTurn();
    this.waiting.shift()!();
  }
}

/** Time stands still until a test moves it. */
class TestClock {
  private now = 0;
  private timers: { readonly atMs: number; readonly fire: () => void }[] = [];

  nowMs(): number {
    return this.now;
  }
  monotonicMs(): number {
    return this.now;
  }
  every(): () => void {
    throw new Error("passwords need no interval");
  }
  after(delayMs: number, fire: () => void): () => void {
    const timer = { atMs: this.now + delayMs, fire };
    this.timers.push(timer);
    return () => {
      this.timers = this.timers.filter((kept) => kept !== timer);
    };
  }

  /** Goes on to the next timer. Returns how long that took, ms. */
  async next(): Promise<number> {
    while (this.timers.length === 0) await nextTurn();
    const startedMs = this.now;
    const timer = this.timers.shift()!;
    this.now = timer.atMs;
    timer.fire();
    return this.now - startedMs;
  }
}

let hasher: TestHasher;
let clock: TestClock;
let passwords: Passwords;

beforeEach(() => {
  hasher = new TestHasher();
  clock = new TestClock();
  passwords = new Passwords({ cost: 12 }, { hasher, clock });
});

test("clients that log in with the same password at once share the work", async () => {
  const answers = [call, call, other].map((from) => passwords.matches(logIn("right"), from));
  const wrong = passwords.matches(logIn("wrong"), other);
  await hasher.next();
  expect(await Promise.all(answers)).toEqual([true, true, true]);
  await hasher.next();
  expect(await wrong).toBe(false);
  expect(hasher.begun.map(({ password }) => password)).toEqual(["right", "wrong"]);
});

test("an unknown user, and one whose hash is no hash, cost as much as a wrong password", async () => {
  const unusable = [undefined, "", "not a hash", hash.replace("04", "99")];
  for (const [at, hash] of unusable.entries()) {
    const answer = passwords.matches(logIn("right", { user: `user ${at}`, hash }), call);
    await hasher.next();
    expect(await answer).toBe(false);
  }
  expect(hasher.begun).toHaveLength(4);
  for (const { salt } of hasher.begun) expect(salt).toMatch(/^\$2a\$12\$.{53}$/);
  // The hash of another user shows what a wrong password costs here. It lets nobody in, and no work is shared with that user.
  const root = passwords.matches(logIn("right", { user: "root" }), call);
  const nobody = passwords.matches(logIn("right", { user: "nobody", hash: undefined, decoy: hash }), call);
  await hasher.next();
  await hasher.next();
  expect([await root, await nobody]).toEqual([true, false]);
  expect(hasher.begun.slice(4)).toEqual([1, 2].map(() => ({ password: "right", salt: hash })));
});

test("no work is done for clients that have gone, and one that fails stops no other", async () => {
  const first = passwords.matches(logIn("right"), call);
  const gone = { ...call, cancelled: false };
  const abandoned = passwords.matches(logIn("wrong"), gone);
  const last = passwords.matches(logIn("another"), call);
  gone.cancelled = true;
  const ended = expect(abandoned).rejects.toThrow(storeError("Canceled"));
  await hasher.next();
  await hasher.next();
  await ended;
  expect([await first, await last]).toEqual([true, false]);
  expect(hasher.begun).toHaveLength(2);
});

test("each wrong password doubles the wait of that user and address, up to a second, whether the user exists or not", async () => {
  for (const of of [{ user: "nobody", hash: undefined }, {}]) {
    const waits: number[] = [];
    for (let at = 0; at < 6; at++) {
      const answer = passwords.matches(logIn(`wrong ${at}`, of), call);
      if (at > 0) waits.push(await clock.next());
      await hasher.next();
      expect(await answer).toBe(false);
    }
    expect(waits).toEqual([100, 200, 400, 800, 1_000]);
  }
  // The same user from another address, and another user from the same address.
  for (const [password, from] of [
    [logIn("right"), other],
    [logIn("right", { user: "root" }), call],
  ] as const) {
    const answer = passwords.matches(password, from);
    await hasher.next();
    expect(await answer).toBe(true);
  }
  // A right password ends the waits.
  const slowed = passwords.matches(logIn("right"), call);
  expect(await clock.next()).toBe(1_000);
  await hasher.next();
  expect(await slowed).toBe(true);
  const free = passwords.matches(logIn("right"), call);
  await hasher.next();
  expect(await free).toBe(true);
});

test("many wrong passwords at once from one address are slowed too, and another address is served between them", async () => {
  const wrong = Array.from({ length: 100 }, (_, at) => passwords.matches(logIn(`wrong ${at}`), call));
  const users = Array.from({ length: 100 }, (_, at) =>
    passwords.matches(logIn("wrong", { user: `${at}` }), call),
  );
  const right = passwords.matches(logIn("right"), other);
  for (const answer of [wrong[0], users[0]]) {
    await hasher.next();
    expect(await answer).toBe(false);
  }
  await hasher.next();
  expect(await right).toBe(true);
  for (const answer of users.slice(1)) {
    await hasher.next();
    expect(await answer).toBe(false);
  }
  expect(hasher.begun).toHaveLength(102);
  await clock.next();
  await hasher.next();
  expect(await wrong[1]).toBe(false);
});

test("passwords that wait are bounded for each address, and none is longer than bcrypt reads", async () => {
  for (let at = 0; at <= limits.passwordsOfAddressMax; at++) void passwords.matches(logIn(`${at}`), call);
  await expect(passwords.matches(logIn("right"), call)).rejects.toThrow(storeError("RequestTooManyRequests"));
  await expect(passwords.hash("é".repeat(37), call)).rejects.toThrow("password length exceeds 72 bytes");
  const right = passwords.matches(logIn("right"), other);
  await hasher.next();
  await hasher.next();
  expect(await right).toBe(true);
});

test("a login stops waiting when its client has gone, and the queue keeps only the start of a long password", async () => {
  const first = passwords.matches(logIn("p".repeat(1_000_000)), call);
  let leave = (): void => {};
  const onCancel = (listener: () => void): void => {
    leave = listener;
  };
  const abandoned = passwords.matches(logIn("wrong"), { ...call, onCancel });
  leave();
  await expect(abandoned).rejects.toThrow(storeError("Canceled"));
  await hasher.next();
  expect([await first, hasher.begun[0]!.password]).toEqual([false, "p".repeat(73)]);
});
