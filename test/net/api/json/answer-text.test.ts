import { type DescMessage, fromBinary, toBinary, toJsonString } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import { limits } from "../../../../src/base/limits.js";
import { LongMessage } from "../../../../src/base/protobuf/long-message.js";
import { newMessage } from "../../../../src/base/protobuf/new-message.js";
import { RangeResponse } from "../../../../src/gen/etcdserver.js";
import { KeyValue } from "../../../../src/gen/kv.js";
import { AnswerText } from "../../../../src/net/api/json/answer-text.js";
import { messagesOf } from "../../../../src/net/api/json/messages.js";
import { testMemory } from "../../../support/fakes/test-memory.js";
import { everyJsonPath } from "../every-method.js";
import { sample } from "./sample.js";

/** Levels of messages in a sample: enough for a transaction in a transaction. */
const sampleDepth = 7;
const { output: rangeResponse } = messagesOf("/etcdserverpb.KV/Range");

function textOf(type: DescMessage, parts: readonly Uint8Array[]): string {
  const text = new AnswerText(type, parts, { before: "", after: "" }, testMemory.pool);
  let all = "";
  while (!text.isOver) all += text.next();
  return Buffer.from(all, "latin1").toString("utf8");
}

/** The text that protobuf's own library writes. */
function expectedText(type: DescMessage, bytes: Uint8Array): string {
  return toJsonString(type, fromBinary(type, bytes), { useProtoFieldName: true });
}

describe("an answer in JSON", () => {
  test("of each method is the text of protobuf's mapping", () => {
    for (const path of everyJsonPath.values()) {
      const { output } = messagesOf(path);
      for (const depth of [0, sampleDepth - 1, sampleDepth]) {
        const bytes = toBinary(output, sample(output, depth).message);
        expect(textOf(output, [bytes]), path).toBe(expectedText(output, bytes));
      }
    }
  });

  test("ends its chunk before pairs that are still on disk, and continues after the wait", () => {
    const kvs = [newMessage(KeyValue, { version: 1n })];
    const pair = RangeResponse.encode(newMessage(RangeResponse, { kvs })).finish();
    const wait = { isOver: false, whenOver: () => {} };
    let taken = 0;
    class ColdAnswer extends LongMessage {
      readonly bytes = 2 * pair.length;
      override get waitsFor() {
        return taken === 1 && !wait.isOver ? wait : undefined;
      }
      next() {
        taken++;
        return [pair];
      }
      close() {}
    }
    const text = new AnswerText(rangeResponse, new ColdAnswer(), { before: "", after: "" }, testMemory.pool);
    const first = text.next();
    expect([text.waitsFor, taken]).toEqual([wait, 1]);
    wait.isOver = true;
    let all = first;
    while (!text.isOver) all += text.next();
    expect(all).toBe('{"kvs":[{"version":"1"},{"version":"1"}]}');
  });

  test("is the same wherever its bytes are cut into parts", () => {
    const bytes = toBinary(rangeResponse, sample(rangeResponse, 3).message);
    const expected = expectedText(rangeResponse, bytes);
    for (let cut = 0; cut <= bytes.length; cut++) {
      const parts = [bytes.subarray(0, cut), Buffer.alloc(0), bytes.subarray(cut)];
      expect(textOf(rangeResponse, parts), `cut at ${cut}`).toBe(expected);
    }
    expect(
      textOf(
        rangeResponse,
        [...bytes].map((byte) => Uint8Array.of(byte)),
      ),
    ).toBe(expected);
  });

  test("reads no buffer that it has given back, although a value continues in the next one", () => {
    const kvs = [newMessage(KeyValue, { value: Buffer.from("in two buffers") })];
    const bytes = RangeResponse.encode(newMessage(RangeResponse, { kvs })).finish();
    const parts = [bytes.subarray(0, 8), bytes.subarray(8)].map((part) => {
      const buffer = testMemory.pool.take(part.length).subarray(0, part.length);
      buffer.set(part);
      testMemory.pool.lend(buffer, buffer);
      return buffer;
    });
    expect(textOf(rangeResponse, parts)).toBe(expectedText(rangeResponse, bytes));
  });

  test("leaves out a field of a later version", () => {
    const later = Buffer.from([
      0x20,
      0x05,
      0x7a,
      0x01,
      0x00,
      0x78,
      0x07,
      0x79,
      ...Buffer.alloc(8),
      0x7d,
      0,
      0,
      0,
      0,
    ]);
    expect(textOf(rangeResponse, [later])).toBe('{"count":"5"}');
  });

  test("comes in pieces, however long it is", () => {
    const value = Buffer.alloc(300_000, "0123456789");
    const kvs = [
      newMessage(KeyValue, { value }),
      ...Array.from({ length: 5_000 }, () => newMessage(KeyValue, { key: Buffer.from("a") })),
    ];
    const bytes = RangeResponse.encode(newMessage(RangeResponse, { kvs })).finish();
    const text = new AnswerText(rangeResponse, [bytes], { before: "<", after: ">" }, testMemory.pool);
    const pieces: string[] = [];
    while (!text.isOver) pieces.push(text.next());
    expect(pieces.join("")).toBe(`<${expectedText(rangeResponse, bytes)}>`);
    const lengths = pieces.map(({ length }) => length);
    expect(Math.max(...lengths)).toBeLessThan(1.5 * limits.jsonChunkCharacters);
    expect(Math.min(...lengths.slice(0, -1))).toBeGreaterThanOrEqual(limits.jsonChunkCharacters);
  });
});
