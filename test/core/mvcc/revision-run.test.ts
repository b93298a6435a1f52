/** If this fails, a start adds the revisions of a key out of order, or is slow. */
import { expect, test } from "vitest";
import { finish } from "../../../src/base/async/steps.js";
import { latin1ToBytes } from "../../../src/base/bytes.js";
import { seededRandom } from "../../../src/base/prng.js";
import { RevisionRun } from "../../../src/core/mvcc/key-index/revision-run.js";
import { KeyValueHead } from "../../../src/core/mvcc/key-value.js";

test("each run comes out in order of keys and revisions, with its leases", () => {
  const random = seededRandom(1);
  const word = () => ["\0", "a", "\xff", "long/".repeat(20)][random.below(4)];
  const run = new RevisionRun();
  for (const count of [0, 10, 3_000, 100]) {
    const added = Array.from({ length: count }, (_, main) => {
      const key = Array.from({ length: random.below(9) }, word).join("");
      return { key, main, lease: [0n, 1n, -(2n ** 63n)][main % 3]! };
    });
    for (const { key, main, lease } of added)
      run.add(
        main,
        0,
        Object.assign(new KeyValueHead(), { keyLength: key.length, lease }),
        latin1ToBytes(key),
        0,
      );
    const sorted = Array.from(finish(run.takeSorted()), (record) => ({
      key: run.keyOf(record),
      main: run.revisionOf(record).main,
      lease: run.leaseOf(record),
    }));
    expect(sorted).toEqual(added.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0)));
  }
});
