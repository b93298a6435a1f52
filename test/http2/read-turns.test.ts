/** If these fail, a client that opens thousands of watch streams keeps all others waiting. */
import type { Socket } from "node:net";
import { expect, test } from "vitest";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { ReadTurns } from "../../src/http2/connection/read-turns.js";
import { FrameReader } from "../../src/http2/frames/frame-reader.js";
import { FrameType, frameHeaderBytes } from "../../src/http2/frames/protocol.js";
import { http2Limits } from "../../src/http2/limits.js";

test("a read with thousands of requests is handled in several turns, and nothing more is read until it is done", async () => {
  const requests = 1_000;
  const frame = Buffer.alloc(frameHeaderBytes);
  frame[3] = FrameType.Ping;
  let handled = 0;
  const reader = new FrameReader({
    frame: () => {
      handled++;
      for (const untilMs = performance.now() + http2Limits.readMsMax / 100; performance.now() < untilMs;);
    },
  });
  const calls: string[] = [];
  const socket = { pause: () => calls.push("pause"), resume: () => calls.push("resume") };
  const reads = new ReadTurns(socket as unknown as Socket, (bytes) => reader.push(bytes), true);
  reads.take(Buffer.concat(Array.from({ length: requests }, () => frame)));
  let turns = 0;
  for (; handled < requests; turns++) {
    expect(calls).not.toContain("resume");
    await nextTurn();
  }
  expect(turns).toBeGreaterThan(1);
  await nextTurn();
  expect(calls.at(-1)).toBe("resume");
  expect(handled).toBe(requests);
});

test.for([
  ["a client take turns", true, 1],
  ["another member are handled at once", false, 10],
] as const)("the short TLS records of %s", ([, isTimeLimited, expected]) => {
  let handled = 0;
  const handle = (): undefined => {
    handled++;
    for (const untilMs = performance.now() + http2Limits.readMsMax; performance.now() < untilMs;);
  };
  const reads = new ReadTurns(
    { pause: () => {}, resume: () => {} } as unknown as Socket,
    handle,
    isTimeLimited,
  );
  for (let at = 0; at < 10; at++) reads.take(Buffer.alloc(4_200));
  expect(handled).toBe(expected);
});
