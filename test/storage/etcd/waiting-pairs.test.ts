/** If this fails, a snapshot has users or roles that etcd cannot find, or the wrong bytes for them. */
import { expect, test } from "vitest";
import { finish } from "../../../src/base/async/steps.js";
import { seededRandom } from "../../../src/base/prng.js";
import type { BucketPair } from "../../../src/storage/etcd/save-state.js";
import { WaitingPairs } from "../../../src/storage/etcd/waiting-pairs.js";
import { testMemory } from "../../support/fakes/test-memory.js";

const shown = ({ key, value }: BucketPair): string => [key, value].map((bytes) => `${bytes}`).join("=");

test("thousands of pairs come back whole and in byte order, whether or not a value contains its key", () => {
  const random = seededRandom(1);
  const pairs = Array.from({ length: 3_500 }, (_, at): BucketPair => {
    const name = `${["a", "é", "😀", "\uffff"][random.below(4)]!.repeat(random.below(5))}${at}`;
    const body = "b".repeat(random.below(100) === 0 ? 20_000 : random.below(50));
    const value = ["", body, `..${name}${body}`][random.below(3)]!;
    return { bucket: "authRoles", key: Buffer.from(name), value: Buffer.from(value) };
  });
  const waiting = new WaitingPairs(testMemory.shares.snapshotRecordBytesMax);
  for (const pair of pairs) waiting.add(pair);
  finish(waiting.sort());
  const sorted = pairs.toSorted((a, b) => Buffer.compare(a.key, b.key));
  expect([...waiting.take()].map(shown)).toEqual(sorted.map(shown));
});
