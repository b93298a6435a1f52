import { expect, test } from "vitest";
import { metaKeys } from "../../../src/storage/etcd/etcd-schema.js";
import { SnapshotError } from "../../../src/storage/etcd/snapshot-error.js";
import { positionOf } from "../../../src/storage/etcd/snapshot-position.js";
import { fileBytes, writeDatabase } from "./database-file.js";

test("a snapshot whose log index is cut short is refused as damaged", () => {
  const file = fileBytes(writeDatabase({ key: [], meta: [[metaKeys.index, "\0\0\x09"]] }));
  expect(() => positionOf(file)).toThrow(new SnapshotError("a number has 3 bytes instead of 8"));
});
