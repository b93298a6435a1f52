/** The tree of keys with its sizes. If this fails, operators look for full space in the wrong place, or do not find a key. */
import { expect, test } from "vitest";
import { finish } from "../../../src/base/async/steps.js";
import type { MvccStore } from "../../../src/core/mvcc/store.js";
import { type KeyListRequest, listKeys } from "../../../src/extensions/keys/key-list.js";
import { del, freshStore, put, sliceOf } from "../../support/fakes/mvcc.js";

const all: KeyListRequest = {
  keys: { start: "", end: undefined },
  prefixLength: 0,
  delimiter: "/",
  contains: "",
  order: "name",
  limit: 100,
  deleted: false,
  sinceRevision: 0,
};
const listed = (store: MvccStore, request: Partial<KeyListRequest>) =>
  finish(listKeys(store, { ...all, ...request }));
const namesOf = (store: MvccStore, request: Partial<KeyListRequest>) =>
  listed(store, request).entries.map(({ name }) => name);

function storeWith(...keys: readonly string[]): MvccStore {
  const { store } = freshStore();
  for (const key of keys) store.put(put(key, key));
  return store;
}

test("keys are grouped up to the next delimiter, also where a key is a folder too", () => {
  const store = storeWith("a", "a-b", "a/1", "a/2/x", "a/2/y", "b", "c/d/1", "c/d/2/x");
  expect(namesOf(store, {})).toEqual(["a", "a-b", "a/", "b", "c/d/"]);
  expect(listed(store, {}).entries[2]).toMatchObject({ isFolder: true, keys: 3, bytes: 26, modRevision: 6 });
  expect(namesOf(store, { keys: { start: "a/", end: "a0" }, prefixLength: 2 })).toEqual(["a/1", "a/2/"]);
  expect(namesOf(store, { delimiter: "" })).toHaveLength(8);
});

test("older values and deleted keys count as history, until a compaction and after a restart", () => {
  const { store, log } = freshStore();
  store.put(put("a/x", "12345"));
  store.put(put("a/x", "1"));
  store.put(put("a/y", "12"));
  store.deleteRange(del("a/y"));
  const expected = { keys: 1, bytes: 4, historyBytes: 8 + 5 + 3, newBytes: 4, modRevision: 5 };
  const deleted = { deleted: true, sinceRevision: 2 };
  expect(listed(store, deleted).total).toMatchObject(expected);
  expect(listed(store, {}).total).toMatchObject({ keys: 1, historyBytes: 8 });
  const restarted = freshStore().store;
  restarted.restoreSlice(sliceOf(log.records));
  restarted.finishRestore({ revision: store.revision, compactedRevision: -1 });
  expect(listed(restarted, deleted).total).toMatchObject(expected);

  store.put(put("b", ""));
  store.compact(store.revision);
  while (store.pruneSlice(store.compactedRevision));
  expect(listed(store, deleted).total).toMatchObject({ keys: 2, bytes: 5, historyBytes: 0 });
});

test("the largest and the newest come first, and names are found in the middle", () => {
  const { store } = freshStore();
  for (let at = 0; at < 5_000; at++) store.put(put(`pods/Web-${at}`, "v".repeat(at % 1_000)));
  store.put(put("pods/Web-7", "newest"));
  const flat = { delimiter: "", limit: 2 };
  expect(namesOf(store, { ...flat, order: "size" })).toEqual(["pods/Web-1999", "pods/Web-2999"]);
  expect(namesOf(store, { ...flat, order: "change" })).toEqual(["pods/Web-7", "pods/Web-4999"]);
  expect(namesOf(store, { ...flat, order: "history" })[0]).toBe("pods/Web-7");
  expect(listed(store, { ...flat, contains: "web-49" })).toMatchObject({
    entryCount: 111,
    total: { keys: 111 },
  });
  expect(namesOf(store, { ...flat, contains: "b-4.9" })).toEqual([]);
});

test("a letter that is not of ASCII matches only itself", () => {
  const latin1 = (text: string) => Buffer.from(text).toString("latin1");
  const store = storeWith(latin1("Köln"));
  expect(namesOf(store, { contains: latin1("kö") })).toHaveLength(1);
  expect(namesOf(store, { contains: latin1("kÖ") })).toHaveLength(0);
});

test("a search text may be as long as a key", () => {
  const long = "Ab".repeat(20_000);
  const store = storeWith(`x${long}1`, `x${long}2`, "short");
  expect(namesOf(store, { contains: `${long.toUpperCase()}2` })).toEqual([`x${long}2`]);
});
