/** If this fails, a nearly full container dies of garbage that nobody has measured, or each embedded member takes all of it. */
import "../../support/vitest/own-modules.js";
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
} from "../../../src/base/bytes.js";
import { startServer } from "../../../src/embedded/testing.js";
import { divideMemory } from "../../../src/memory/shares.js";
import { messagesOf } from "../../../src/net/api/json/messages.js";
import { readRequests } from "../../../src/net/api/json/requests.js";
import { memoryOfProcess } from "../../../src/server/process/process-memory.js";

const mib = 2 ** 20;
const { readings, budget, shares } = memoryOfProcess();

/** Makes the process fill this part of a container of 256 MiB. */
function fill(part: number) {
  onTestFinished(() => {
    vi.restoreAllMocks();
    readings.refresh();
    budget.look();
  });
  Object.assign(readings, { availableBytes: 256 * mib });
  return vi.spyOn(readings, "residentBytes").mockReturnValue(part * 256 * mib);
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
  budget.gauge.measure();
  measured.mockClear();
  copy();
  expect(measured).toHaveBeenCalled();
});

test("memory is measured while a long JSON list is read", async () => {
  const measured = fill(0.8);
  const body = Readable.from([Buffer.from(`{"compare":[${Array(100_000).fill("{}")}]}`)], {
    objectMode: false,
  });
  const request = Object.assign(body, { headers: {}, socket: {} });
  budget.gauge.measure();
  measured.mockClear();
  await readRequests(
    request,
    messagesOf("/etcdserverpb.KV/Txn").input,
    mib,
    undefined,
    budget.openPermanent(),
  ).next();
  expect(measured.mock.calls.length).toBeGreaterThan(10);
});

test("an embedded member has its part of the container while it runs", async () => {
  await using _first = await startServer();
  await using second = await startServer();
  expect(shares).toEqual(divideMemory(readings.plannedBytes, 2));
  await second.stop();
  expect(shares).toEqual(divideMemory(readings.plannedBytes, 1));
});
