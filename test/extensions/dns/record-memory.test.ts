/** A member refuses keys by the counted memory of the DNS records. If they take more, the kernel kills it in a full container. */
import { getHeapStatistics } from "node:v8";
import { expect, test } from "vitest";
import { collectNow } from "../../../src/base/runtime/garbage-collector.js";
import { type RecordChange, Records } from "../../../src/extensions/dns/records.js";

const count = 30_000;

const shapes: Readonly<Record<string, (at: number) => object>> = {
  "an address": (at) => ({ host: `10.100.${at >> 8}.${at & 255}`, port: 8080 }),
  "a name, a text and a group": (at) => ({
    host: `web-${at}.example.org`,
    text: `version=1.2.${at}`,
    group: `availability-zone-${at}`,
  }),
  "a text beyond Latin-1": (at) => ({ text: `${at} €`.padEnd(200, ".") }),
  "a wrong port": () => ({ host: "10.0.0.1", port: -2 }),
};

function liveBytes(): number {
  collectNow();
  return getHeapStatistics().used_heap_size;
}

/** The changes are cloned, as on their way to the thread. They are garbage when this returns. */
function recordsOf(shape: (at: number) => object): Records {
  const records = new Records({ prefix: "/skydns", zones: ["skydns.local"] }, () => {});
  const change = (_: unknown, at: number): RecordChange => ({
    key: `/skydns/local/skydns/web/${at}`,
    value: JSON.stringify(shape(at)),
    lease: 7n,
  });
  records.apply({ kind: "start" });
  records.apply({ kind: "changes", changes: structuredClone(Array.from({ length: count }, change)) });
  return records;
}

test.each(Object.entries(shapes))("records with %s count for the heap that they take", (_, shape) => {
  const beforeBytes = liveBytes();
  const records = recordsOf(shape);
  const takenBytes = liveBytes() - beforeBytes;
  expect(records.bytes / takenBytes).toBeGreaterThan(0.9);
});
