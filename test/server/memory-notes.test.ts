/** If this fails, a nearly full container dies of garbage that nobody has measured, or refuses clients to keep a cache. */
import { Readable } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  allocateBytes,
  bytesToLatin1,
  concatBytes,
  copyPooledBytes,
  latin1ToBytes,
  utf8Bytes,
  utf8Text,
} from "../../src/base/bytes.js";
import { processMemory } from "../../src/base/process-memory.js";
import { clientMemory } from "../../src/http2/client-memory.js";
import { messagesOf } from "../../src/net/api/json/messages.js";
import { readRequests } from "../../src/net/api/json/requests.js";

const mib = 2 ** 20;

/** Makes the process fill this part of a container of 256 MiB. */
function fill(part: number) {
  const { containerBytes } = processMemory;
  onTestFinished(() => {
    Object.assign(processMemory, { containerBytes, emptyCache: undefined });
    vi.restoreAllMocks();
  });
  processMemory.containerBytes = 256 * mib;
  return vi.spyOn(processMemory, "residentBytes").mockReturnValue(part * 256 * mib);
}

const key = new Uint8Array(1_400_000);
const text = "k".repeat(key.length);

test.each([
  ["allocateBytes", () => allocateBytes(key.length)],
  ["bytesToLatin1", () => bytesToLatin1(key)],
  ["concatBytes", () => concatBytes([key])],
  ["copyPooledBytes", () => copyPooledBytes(key)],
  ["latin1ToBytes", () => latin1ToBytes(text)],
  ["utf8Bytes", () => utf8Bytes(text)],
  ["utf8Text", () => utf8Text(key)],
])("with little memory left, it is measured before %s copies a long key", (_name, copy) => {
  const measured = fill(0.8);
  clientMemory.gauge.measure();
  measured.mockClear();
  copy();
  expect(measured).toHaveBeenCalled();
});

test.each([
  [0.8, 0],
  [0.86, 1],
])("a collection in a container that is filled to %d empties the cache %d times", (part, times) => {
  fill(part);
  processMemory.emptyCache = vi.fn();
  clientMemory.gauge.source.collect(() => {});
  expect(processMemory.emptyCache).toHaveBeenCalledTimes(times);
});

test("memory is measured while a long JSON list is read", async () => {
  const measured = fill(0.8);
  const body = Readable.from([Buffer.from(`{"compare":[${Array(100_000).fill("{}")}]}`)], {
    objectMode: false,
  });
  const request = Object.assign(body, { headers: {}, socket: {} });
  clientMemory.gauge.measure();
  measured.mockClear();
  await readRequests(request, messagesOf("/etcdserverpb.KV/Txn").input, mib).next();
  expect(measured.mock.calls.length).toBeGreaterThan(10);
});
