/** Output is flushed at the end of a turn of the event loop, or earlier on request. */
import { expect, test } from "vitest";
import { flushAtEndOfTurn, flushNow } from "../../src/http2/frames/turn-flush.js";

const endOfTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("each connection is flushed once, at the end of the turn", async () => {
  const flushed: string[] = [];
  flushAtEndOfTurn({ flush: () => flushed.push("a") });
  flushAtEndOfTurn({ flush: () => flushed.push("b") });
  expect(flushed).toEqual([]);
  await endOfTurn();
  expect(flushed).toEqual(["a", "b"]);
});

test("an early flush replaces the one at the end of the turn; later output is flushed at the end", async () => {
  const flushed: string[] = [];
  flushAtEndOfTurn({ flush: () => flushed.push("a") });
  flushNow();
  expect(flushed).toEqual(["a"]);
  flushAtEndOfTurn({ flush: () => flushed.push("b") });
  expect(flushed).toEqual(["a"]);
  await endOfTurn();
  expect(flushed).toEqual(["a", "b"]);
});

test("output that is produced during a flush is flushed in the same turn", async () => {
  const flushed: string[] = [];
  flushAtEndOfTurn({ flush: () => flushAtEndOfTurn({ flush: () => flushed.push("later") }) });
  await endOfTurn();
  expect(flushed).toEqual(["later"]);
});
