/** Header blocks, one after the other, so that each finds the dynamic table that the one before has left. */
import { deepEqual } from "node:assert/strict";
import { ConnectionError } from "../../../src/http2/frames/protocol.js";
import { HpackDecoder } from "../../../src/http2/hpack/hpack-decoder.js";
import { encodeHeaders, encodeIndexedLiteral } from "../../../src/http2/hpack/hpack-encoder.js";
import { chunksOf, type FuzzTarget } from "../target.js";

const decode = (decoder: HpackDecoder, block: Buffer) =>
  decoder.decode(block, 0, block.length).fields.map(({ name, value }) => [name, value] as const);

export const target: FuzzTarget = {
  seeds: () =>
    [
      encodeHeaders([
        [":status", "200"],
        ["content-type", "application/grpc"],
        ["long", "x".repeat(200)],
      ]),
      // An update of the table size, a new entry, and its index.
      Buffer.concat([Buffer.of(0x3f, 0x45), encodeIndexedLiteral("token", "abc"), Buffer.of(0x80 | 62)]),
      // Our encoder writes no Huffman code. This is "a: a".
      Buffer.of(0x40, 0x81, 0x1f, 0x81, 0x1f),
    ].map((block) => Buffer.concat([Buffer.of(block.length), block, block])),
  parse(input) {
    const decoder = new HpackDecoder();
    for (const block of chunksOf(input)) {
      const pairs = decode(decoder, block);
      deepEqual(decode(new HpackDecoder(), encodeHeaders(pairs)), pairs);
    }
  },
  errors: [ConnectionError],
};
