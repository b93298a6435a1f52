/** The times that the tests measure, and their bounds. */
import type { ConnectOptions } from "quorate/client";
import { expect } from "vitest";
import type { Release } from "./release.js";

/** The short form runs in CI, which a busy host must not fail. */
export const isShort = process.env.QUORATE_SHORT === "true";
export const rounds = isShort ? 1 : 10;

/** A quorum that is lost to old addresses in DNS costs 12 s or more. */
const gapMsMax = isShort ? 10_000 : 1000;
/** The Service gives each connection to a random pod, so one client would miss most of them. */
const clients = 3;

export function secondsSince(startMs: number, what: string): number {
  const seconds = (performance.now() - startMs) / 1000;
  console.log(`${what} after ${seconds.toFixed(1)} s`);
  return seconds;
}

/** Checks the longest time in which any one client of the Service gets no write acknowledged, and that no write is lost. */
export async function expectNoGap(
  release: Release,
  what: string,
  change: () => Promise<void>,
  options: Partial<ConnectOptions> = {},
): Promise<void> {
  const writers = Array.from({ length: clients }, () => release.startWriter(options));
  for (const writer of writers) await writer.progress();
  const startMs = performance.now();
  await change();
  expect((await Promise.all(writers.map((writer) => writer.lost()))).flat()).toEqual([]);
  await Promise.all(writers.map((writer) => writer.stop()));
  const gapsMs = writers.map((writer) => Math.round(writer.longestGapMs(startMs))).sort((a, b) => b - a);
  secondsSince(startMs, `${what}: the clients' longest gaps are ${gapsMs.join(", ")} ms; done`);
  const troubles = new Set(writers.flatMap((writer) => [...writer.troubles]));
  if (troubles.size > 0) console.log([...troubles].join("\n"));
  expect.soft(gapsMs[0], what).toBeLessThan(gapMsMax);
}
