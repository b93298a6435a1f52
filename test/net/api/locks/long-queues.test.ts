/** If these fail, a change during the listing of a long queue gives a lock to two clients, or leaves one waiting for ever. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { admissionFigures } from "../../../../src/core/admission/figures.js";
import { startServer } from "../../../../src/embedded/test-server.js";
import { LeaderRequest, LeaderResponse } from "../../../../src/gen/election.js";
import { LockRequest, LockResponse } from "../../../../src/gen/lock.js";
import { processLoop } from "../../../../src/loop/process-loop.js";
import { LocalKeys } from "../../../../src/member/local-keys.js";
import { RawClient } from "../../../support/clients/raw-client.js";
import { forAllTests } from "../../../support/vitest/fixtures.js";

const name = Buffer.from("q");

const server = forAllTests(startServer, "stop");
const client = forAllTests(() => server.client());
const raw = forAllTests(() => RawClient.connect(new URL(server.endpoint).host), "close");
beforeEach(async () => {
  await server.reset();
  await raw.grant(7n, 600);
  await client.kv.put("q/first", "1");
});
afterEach(() => void vi.restoreAllMocks());

const lock = () => raw.call("/v3lockpb.Lock/Lock", LockRequest, LockResponse, { name, lease: 7n });

/** Starts a call at a long queue, and makes `change` and a compaction while that is listed. */
async function duringListing<Result>(start: () => Result, change: () => Promise<unknown>) {
  for (let at = 0; at < admissionFigures.shortListKeysMax; at++) await client.kv.put(`q/other${at}`, "");
  await client.kv.put("q/last", "");
  let steps = 0;
  const resume = new Promise<() => void>((paused) =>
    vi.spyOn(processLoop, "nextStep").mockImplementation(async (origin) => {
      if (origin !== undefined && steps++ === 0) await new Promise<void>(paused);
    }),
  );
  const result = start();
  await resume;
  await change();
  await raw.put("elsewhere");
  await client.kv.compact((await raw.put("elsewhere")).header!.revision);
  (await resume)();
  return { result };
}

const deleteOthers = async () => {
  for (let at = 0; at < admissionFigures.shortListKeysMax; at++) await raw.delete(`q/other${at}`);
};

test.each([
  ["stays", async () => {}],
  ["goes", () => raw.delete("q/last")],
])("a client whose predecessor %s gets the lock after all before it", async (_name, change) => {
  const watch = vi.spyOn(LocalKeys.prototype, "watch");
  const { result } = await duringListing(lock, change);
  await expect.poll(() => watch).toHaveBeenCalled();
  const keysWhenLocked = result.then(() => raw.count("q/"));
  await raw.delete("q/last");
  await deleteOthers();
  await raw.delete("q/first");
  expect(await keysWhenLocked).toBe(1);
});

test("a client whose own key goes gets no lock", async () => {
  const { result } = await duringListing(lock, () => raw.revoke(7n));
  await expect(result).rejects.toThrow("session is expired");
});

test("an observer gets each leader once", async () => {
  const seen: string[] = [];
  const observe = () => {
    const onMessage = (bytes: Uint8Array) => seen.push(String(LeaderResponse.decode(bytes).kv?.key));
    const onEnd = ({ message }: Error) => seen.push(message);
    const stream = raw.openStream("/v3electionpb.Election/Observe", {}, { onMessage, onDrain() {}, onEnd });
    stream.write(LeaderRequest.encode({ name }).finish());
    stream.end();
    return stream;
  };
  const watch = vi.spyOn(LocalKeys.prototype, "watch");
  const { result: stream } = await duringListing(observe, deleteOthers);
  await expect.poll(() => watch).toHaveBeenCalledTimes(2);
  await raw.delete("q/first");
  await expect.poll(() => seen).toEqual(["q/first", "q/last"]);
  stream.cancel();
});

test("a short queue takes no step", async () => {
  await raw.delete("q/first");
  const nextStep = vi.spyOn(processLoop, "nextStep");
  await lock();
  await raw.call("/v3electionpb.Election/Leader", LeaderRequest, LeaderResponse, { name });
  expect(nextStep.mock.calls.filter(([origin]) => origin !== undefined)).toEqual([]);
});
