/** A stream that is left twice opens one new stream. If this fails, a mixed run reports watches that never catch up. */
import { expect, test } from "vitest";
import { WatchRecorder } from "../../../cluster-test/checkers/watch-recorder.js";
import { RawWatches } from "../../../cluster-test/clients/raw-watches.js";
import { startServer } from "../../../src/embedded/testing.js";
import { Dice } from "../../support/dice.js";

test("watches go on after their stream was left twice in a row", async () => {
  await using server = await startServer();
  const client = server.client();
  const recorder = new WatchRecorder(() => 0);
  const plan = {
    key: "a",
    rangeEnd: "",
    prevKv: false,
    noPut: false,
    noDelete: false,
    startRevision: 1,
  };
  const name = "stream";
  const watches = new RawWatches([new URL(server.endpoint).host], [plan], {
    name,
    dice: Dice.of(1, name),
    recorder,
  });
  try {
    const caughtUp = async (): Promise<void> => {
      const { header } = await client.kv.get("a");
      await watches.complete(Number(header!.revision));
    };
    await client.kv.put("a", "1");
    await caughtUp();
    watches.leave();
    watches.leave();
    await caughtUp();
    // It has no event of this one, so it must ask.
    await client.kv.put("b", "1");
    await caughtUp();
  } finally {
    watches.close();
  }
  expect(recorder.watches.map(({ startRevision }) => startRevision)).toEqual([1, 3]);
});
