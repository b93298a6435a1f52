/** A span that an hour separates from those of its client is not found where somebody looks for it. */
import { afterEach, expect, test, vi } from "vitest";
import type { Span } from "../../../src/extensions/tracing/span-exporter.js";
import { TracedCall } from "../../../src/extensions/tracing/traced-call.js";
import { TracedWrites } from "../../../src/extensions/tracing/traced-writes.js";

afterEach(() => void vi.restoreAllMocks());

test("spans follow a correction of the clock, but not within a call", () => {
  const spans: Span[] = [];
  const deps = {
    writes: new TracedWrites(() => 0),
    exporter: { add: (span: Span) => void spans.push(span) },
  };
  const call = (): TracedCall => new TracedCall(new Uint8Array(16), deps);
  const [wall, monotonic] = [vi.spyOn(Date, "now"), vi.spyOn(performance, "now")];
  wall.mockReturnValue(1_000_000);
  monotonic.mockReturnValue(100);
  const first = call();
  wall.mockReturnValue(4_600_050);
  monotonic.mockReturnValue(150);
  first.addPart("apply", 110, 150, undefined);
  call().addPart("apply", 150, 160, undefined);
  const times = spans.map(({ startedMs, endedMs }) => [startedMs, endedMs]);
  expect(times).toEqual([
    [1_000_010, 1_000_050],
    [4_600_050, 4_600_060],
  ]);
});
