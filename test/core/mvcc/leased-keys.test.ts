/** If this fails, a user can end a lease with the keys of others, or each put on a large lease copies all its keys. */
import { expect, test } from "vitest";
import { type KeyInterval, KeySet, keyAlone } from "../../../src/base/collections/key-interval.js";
import { freshStore, put } from "../../support/fakes/mvcc.js";

function check(keys: string, permitted: readonly KeyInterval[]) {
  const { store, leases } = freshStore();
  leases.grant(1n);
  for (const key of keys) store.put(put(key, "", { lease: 1n }));
  const set = new KeySet(permitted);
  let questions = 0;
  const isPermitted = store.leased.everyKey(leases.find(1n)!, (range) => {
    questions++;
    return set.holds(range);
  });
  return { isPermitted, questions };
}

test.each(["ace", "aec", "cae", "cea", "eac", "eca"])(
  "a lease with the keys %s needs each of them",
  (keys) => {
    expect(check(keys, [{ start: "a", end: "f" }])).toEqual({ isPermitted: true, questions: 1 });
    expect(check(keys, [...keys].map(keyAlone)).isPermitted).toBe(true);
    for (const key of keys) {
      const allOthers = [
        { start: "", end: key },
        { start: `${key}\0`, end: undefined },
      ];
      expect(check(keys, allOthers).isPermitted).toBe(false);
    }
  },
);
