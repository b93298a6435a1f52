import * as fc from "fast-check";
import { expect, test } from "vitest";
import { received } from "../../src/client/responses.js";
import { decodeRangeResponse } from "../../src/client/services/range-decoder.js";
import { RangeResponse } from "../../src/gen/etcdserver.js";

const int64 = fc.oneof(fc.constant(0n), fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n));
const pair = fc.record({
  key: fc.uint8Array(),
  createRevision: int64,
  modRevision: int64,
  version: int64,
  value: fc.uint8Array(),
  lease: int64,
});
const header = fc.constantFrom(undefined, { clusterId: 1n, memberId: 2n, revision: 3n, raftTerm: 4n });
const response = fc.record({ header, kvs: fc.array(pair), more: fc.boolean(), count: int64 });

test("a range is decoded as by the generated code, also with a field of a later release", async () => {
  await fc.assert(
    fc.property(response, (message) => {
      const bytes = RangeResponse.encode(message).uint32(802).string("later").finish();
      expect(decodeRangeResponse(bytes)).toStrictEqual(received(RangeResponse.decode(bytes)));
    }),
  );
});

test("a pair that is cut off is an error", () => {
  expect(() => decodeRangeResponse(Uint8Array.of(18, 4, 10, 2, 97))).toThrow("unexpected EOF");
});
