/** Compares the codecs of the Watch service with the generated ones. */

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { concatBytes } from "../../../../src/base/bytes.js";
import { newMessage } from "../../../../src/base/protobuf/new-message.js";
import {
  decodeWatchRequest,
  encodeWatchAnswer,
  encodeWatchEvents,
} from "../../../../src/core/mvcc/watch/codec.js";
import { EncodedEvents } from "../../../../src/core/mvcc/watch/event-batch.js";
import { WatchOption } from "../../../../src/core/mvcc/watch/watch-options.js";
import { WatchCreateRequest, WatchRequest, WatchResponse } from "../../../../src/gen/etcdserver.js";
import { KeyValue } from "../../../../src/gen/kv.js";

const bytes = fc.uint8Array({ maxLength: 4 });
const int64 = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const watchId = fc.oneof(fc.constantFrom(0n, 1n, -1n, 2n ** 53n, 2n ** 63n - 1n, -(2n ** 63n)), int64);

test("decodes create requests from the generated encoder", async () => {
  const create = fc.record({
    key: bytes,
    rangeEnd: bytes,
    startRevision: fc.bigInt({ min: -5n, max: 2n ** 53n - 1n }),
    progressNotify: fc.boolean(),
    filters: fc.array(fc.integer({ min: 0, max: 3 }), { maxLength: 3 }),
    prevKv: fc.boolean(),
    watchId,
    fragment: fc.boolean(),
  });
  await fc.assert(
    fc.property(create, (parts) => {
      const value = newMessage(WatchCreateRequest, parts);
      const encoded = WatchRequest.encode({ requestUnion: { $case: "createRequest", value } }).finish();
      const decoded = decodeWatchRequest(encoded);
      if (decoded.kind !== "create") throw new Error(decoded.kind);
      const { key, rangeEnd, startRevision, options } = decoded.create;
      const has = (option: number) => (options & option) !== 0;
      expect({
        key: Uint8Array.from(key),
        rangeEnd: Uint8Array.from(rangeEnd),
        startRevision: BigInt(startRevision),
        watchId: BigInt(decoded.create.watchId),
        flags: [WatchOption.ProgressNotify, WatchOption.PrevKv, WatchOption.Fragment].map(has),
        filtered: [has(WatchOption.NoPut), has(WatchOption.NoDelete)],
      }).toEqual({
        key: parts.key,
        rangeEnd: parts.rangeEnd,
        startRevision: parts.startRevision,
        watchId: parts.watchId,
        flags: [parts.progressNotify, parts.prevKv, parts.fragment],
        filtered: [parts.filters.includes(0), parts.filters.includes(1)],
      });
    }),
  );
});

test("distinguishes cancel, progress and empty requests", async () => {
  await fc.assert(
    fc.property(watchId, (id) => {
      const cancel = { requestUnion: { $case: "cancelRequest" as const, value: { watchId: id } } };
      const decoded = decodeWatchRequest(WatchRequest.encode(cancel).finish());
      expect(decoded).toMatchObject({ kind: "cancel" });
      if (decoded.kind === "cancel") expect(BigInt(decoded.watchId)).toBe(id);
    }),
  );
  const progress = { requestUnion: { $case: "progressRequest" as const, value: {} } };
  expect(decodeWatchRequest(WatchRequest.encode(progress).finish())).toEqual({ kind: "progress" });
  expect(decodeWatchRequest(new Uint8Array(0))).toEqual({ kind: "none" });
  // An unknown field, then a filter that is not packed.
  expect(decodeWatchRequest(Uint8Array.of(0x0a, 4, 0x78, 1, 0x28, 1))).toMatchObject({
    kind: "create",
    create: { options: WatchOption.NoDelete },
  });
});

test("refuses malformed bytes", () => {
  expect(() => decodeWatchRequest(Uint8Array.of(0x0a, 9, 1))).toThrow("unexpected EOF");
});

test("the generated decoder reads answers without events", async () => {
  const answer = fc.record({
    watchId,
    created: fc.boolean(),
    canceled: fc.boolean(),
    compactRevision: fc.integer({ min: 0 }),
    cancelReason: fc.string(),
  });
  await fc.assert(
    fc.property(answer, (parts) => {
      const header = { clusterId: 0xffff_ffff_ffff_fff1n, memberId: 7n, revision: 9, raftTerm: 3 };
      const decoded = WatchResponse.decode(concatBytes(encodeWatchAnswer(header, parts)));
      expect(decoded).toEqual({
        header: { clusterId: header.clusterId, memberId: 7n, revision: 9n, raftTerm: 3n },
        ...parts,
        compactRevision: BigInt(parts.compactRevision),
        fragment: false,
        events: [],
      });
    }),
  );
});

test("answers with events have the right id, header and events, in any order of watches, batches and revisions", async () => {
  const pair = (valueBytes: number) => {
    const value = new Uint8Array(valueBytes).fill(valueBytes);
    return KeyValue.encode(newMessage(KeyValue, { key: Uint8Array.of(1), value })).finish();
  };
  const batches = [[1], [300], [2, 3], [450], [520], [5_000], [20_000, 1]].map(
    (sizes) =>
      new EncodedEvents(sizes.map((size) => ({ kind: "put", pair: pair(size), previous: undefined }))),
  );
  const answer = fc.record({
    id: fc.oneof(fc.nat({ max: 3 }), fc.constantFrom(100, 127, 128, -1, 2 ** 53 - 1), watchId),
    batch: fc.nat({ max: batches.length - 1 }),
    revision: fc.integer({ min: 1, max: 2 }),
    fragment: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(answer, { maxLength: 40 }), (all) => {
      for (const { id, batch, revision, fragment } of all) {
        const events = batches[batch]!;
        const header = { clusterId: 5n, memberId: 7n, revision, raftTerm: 3 };
        const bytes = concatBytes([encodeWatchEvents(header, id, events, fragment)].flat());
        const decoded = WatchResponse.decode(bytes);
        expect(decoded).toMatchObject({
          header: { clusterId: 5n, memberId: 7n, revision: BigInt(revision), raftTerm: 3n },
          watchId: BigInt(id),
          fragment,
        });
        expect(Buffer.compare(bytes.subarray(-events.bytes), concatBytes(events.parts))).toBe(0);
        expect(decoded.events).toHaveLength(events.count);
      }
    }),
  );
});
