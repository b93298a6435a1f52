/** If the encoding is wrong, etcd's tools cannot read the log, and members of different versions cannot work together. */

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { emptyBytes, equalBytes, utf8Bytes } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { ProtoError, ProtoReader, ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import type { ConfChange, ConfChangeV2 } from "../../../src/core/raft/changes/conf-change.js";
import * as codec from "../../../src/core/raft/codec.js";
import type { Message } from "../../../src/core/raft/message.js";
import { typeNumbers } from "../../../src/core/raft/message.js";
import { decodeMessage, encodeMessage, encodeParts } from "../../../src/core/raft/message-codec.js";
import type { ConfState, Entry, Snapshot } from "../../../src/core/raft/types.js";
import { EntryType } from "../../../src/core/raft/types.js";
import * as gen from "../../../src/gen/raft.js";
import { runs } from "../../support/vitest/runs.js";
import { leaveJointChange } from "./network.js";

const written = (write: (writer: ProtoWriter) => void): Uint8Array => {
  const writer = new ProtoWriter(64);
  write(writer);
  return writer.finish();
};
const encodeEntry = (entry: Entry): Uint8Array => written((writer) => codec.writeEntry(writer, entry));
const decodeEntry = (encoded: Uint8Array): Entry => codec.readEntry(new ProtoReader(encoded));
const encodeSnapshot = (snapshot: Snapshot): Uint8Array =>
  written((writer) => codec.writeSnapshot(writer, snapshot));
const decodeSnapshot = (encoded: Uint8Array): Snapshot => codec.readSnapshot(new ProtoReader(encoded));

const count = fc.oneof(fc.nat(300), fc.nat(Number.MAX_SAFE_INTEGER - 1));
const id = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
const bytes = fc.uint8Array({ maxLength: 200 }).map((array) => Uint8Array.from(array));
const entryType = fc.constantFrom(0 as const, 1 as const, 2 as const);
const entry: fc.Arbitrary<Entry> = fc.record({ term: count, index: count, type: entryType, data: bytes });
const ids = fc.array(id, { maxLength: 5 });
const confState: fc.Arbitrary<ConfState> = fc.record({
  voters: ids,
  learners: ids,
  votersOutgoing: ids,
  learnersNext: ids,
  autoLeave: fc.boolean(),
});
const snapshot: fc.Arbitrary<Snapshot> = fc.record({
  data: bytes,
  metadata: fc.record({ confState, index: count, term: count }),
});
const changeType = fc.constantFrom(0 as const, 1 as const, 2 as const, 3 as const);
const confChange: fc.Arbitrary<ConfChange> = fc.record({
  version: fc.constant(1 as const),
  id,
  type: changeType,
  nodeId: id,
  context: bytes,
});
const confChangeV2: fc.Arbitrary<ConfChangeV2> = fc.record({
  version: fc.constant(2 as const),
  transition: fc.constantFrom(0 as const, 1 as const, 2 as const),
  changes: fc.array(fc.record({ type: changeType, nodeId: id }), { maxLength: 4 }),
  context: bytes,
});

const address = { to: id, from: id, term: count };
const proposal = fc.record({ type: entryType, data: bytes });
const message: fc.Arbitrary<Message> = fc.oneof(
  fc.record({ type: fc.constantFrom("MsgTransferLeader" as const, "MsgTimeoutNow" as const), ...address }),
  fc.record({
    type: fc.constant("MsgProp" as const),
    ...address,
    entries: fc.array(
      proposal.map((given) => ({ ...given, term: 0, index: 0 })),
      { minLength: 1, maxLength: 4 },
    ),
  }),
  fc
    .record({
      type: fc.constant("MsgApp" as const),
      ...address,
      index: fc.nat(1e9),
      logTerm: count,
      commit: count,
      payloads: fc.array(proposal, { maxLength: 5 }),
    })
    .map(({ payloads, ...given }) => {
      const entries = payloads.map((payload, at) => ({
        ...payload,
        term: given.logTerm,
        index: given.index + 1 + at,
      }));
      const notice = entries.length === 0 ? { isNotice: true as const } : {};
      return { ...given, term: Math.max(given.term, given.logTerm), entries, ...notice };
    }),
  fc.record({
    type: fc.constant("MsgAppResp" as const),
    ...address,
    index: count,
    reject: fc.boolean(),
    rejectHint: count,
    logTerm: count,
  }),
  fc.record({
    type: fc.constantFrom("MsgVote" as const, "MsgPreVote" as const),
    ...address,
    index: count,
    logTerm: count,
    forced: fc.boolean(),
  }),
  fc.record({
    type: fc.constantFrom("MsgVoteResp" as const, "MsgPreVoteResp" as const),
    ...address,
    reject: fc.boolean(),
  }),
  fc.record({ type: fc.constant("MsgSnap" as const), ...address, snapshot }),
  fc.record({ type: fc.constant("MsgHeartbeat" as const), ...address, commit: count, context: bytes }),
  fc.record({ type: fc.constant("MsgHeartbeatResp" as const), ...address, context: bytes }),
  fc.record({ type: fc.constant("MsgReadIndex" as const), ...address, context: bytes }),
  fc.record({ type: fc.constant("MsgReadIndexResp" as const), ...address, index: count, context: bytes }),
);

const hex = (given: Uint8Array): string => Buffer.from(given).toString("hex");
/** Converts Buffers to Uint8Arrays. The codec returns slices of either, but vitest treats them as different. */
const plain = <Value>(value: Value): Value =>
  value instanceof Uint8Array
    ? (Uint8Array.from(value) as Value)
    : Array.isArray(value)
      ? (value.map(plain) as Value)
      : typeof value === "object" && value !== null
        ? (Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, plain(inner)])) as Value)
        : value;

describe("the encoding equals bytes that etcd 3.7 wrote into its log", () => {
  it("writes a normal entry without its type, but always with term and index", () => {
    const noop: Entry = { term: 2, index: 2, type: 0, data: emptyBytes };
    expect(hex(encodeEntry(noop))).toBe("10021802");
    expect(hex(encodeEntry({ ...noop, term: 0, index: 0 }))).toBe("10001800");
  });

  it("writes a membership change as etcd does at bootstrap", () => {
    const context = utf8Bytes('{"id":1}');
    const nodeId = 13_668_033_151_171_901_709n;
    const data = codec.encodeConfChange({ version: 1, id: 0n, type: 0, nodeId, context });
    expect(hex(data)).toBe(`1000188df2f48ec1f7a6d7bd012208${hex(context)}`);
    expect(hex(encodeEntry({ term: 1, index: 1, type: 1, data })).slice(0, 12)).toBe("080110011801");
  });

  it("always writes all three fields of a hard state, and auto_leave of a configuration state", () => {
    expect(hex(codec.encodeHardState({ term: 1, vote: 0n, commit: 1 }))).toBe("080110001801");
    const state = { voters: [1n, 2n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
    expect(hex(codec.encodeConfState(state))).toBe("080108022800");
  });

  it("encodes the change that leaves a joint configuration as zero bytes", () => {
    expect(codec.encodeConfChangeV2(leaveJointChange)).toHaveLength(0);
    expect(plain(codec.decodeConfChangeV2(emptyBytes))).toEqual(plain(leaveJointChange));
  });
});

describe("decoding returns the encoded value, and agrees with the codec generated from the schema", () => {
  it("entries", async () => {
    await fc.assert(
      fc.property(entry, (given) => {
        const encoded = encodeEntry(given);
        expect(encoded).toHaveLength(codec.entrySizeBytes(given));
        expect(plain(decodeEntry(encoded))).toEqual(given);
        const generated = gen.Entry.decode(encoded);
        expect(generated.Index).toBe(BigInt(given.index));
        expect(generated.Term).toBe(BigInt(given.term));
        expect(generated.Type).toBe(given.type as number);
        expect(equalBytes(generated.Data!, given.data)).toBe(true);
        expect(plain(decodeEntry(gen.Entry.encode(generated).finish()))).toEqual(given);
      }),
    );
  });

  it("hard states, configuration states and snapshots", async () => {
    await fc.assert(
      fc.property(count, id, snapshot, (number, vote, given) => {
        const state = { term: number, vote, commit: number };
        expect(codec.decodeHardState(codec.encodeHardState(state))).toEqual(state);
        expect(gen.HardState.decode(codec.encodeHardState(state)).vote).toBe(vote);
        const encoded = encodeSnapshot(given);
        expect(plain(decodeSnapshot(encoded))).toEqual(given);
        const generated = gen.Snapshot.decode(encoded);
        expect(generated.metadata?.confState?.votersOutgoing).toEqual(
          given.metadata.confState.votersOutgoing,
        );
        expect(plain(decodeSnapshot(gen.Snapshot.encode(generated).finish()))).toEqual(given);
        const { confState } = given.metadata;
        expect(codec.decodeConfState(codec.encodeConfState(confState))).toEqual(confState);
      }),
    );
  });

  it("membership changes", async () => {
    await fc.assert(
      fc.property(confChange, confChangeV2, (first, second) => {
        expect(plain(codec.decodeConfChange(codec.encodeConfChange(first)))).toEqual(first);
        expect(plain(codec.decodeConfChangeV2(codec.encodeConfChangeV2(second)))).toEqual(second);
        const firstAgain = gen.ConfChange.encode(gen.ConfChange.decode(codec.encodeConfChange(first)));
        expect(plain(codec.decodeConfChange(firstAgain.finish()))).toEqual(first);
        const secondAgain = gen.ConfChangeV2.encode(
          gen.ConfChangeV2.decode(codec.encodeConfChangeV2(second)),
        );
        expect(plain(codec.decodeConfChangeV2(secondAgain.finish()))).toEqual(second);
      }),
    );
  });

  it("messages", async () => {
    await fc.assert(
      fc.property(message, (given) => {
        const encoded = encodeMessage(given);
        expect(plain(decodeMessage(encoded))).toEqual(given);
        const generated = gen.Message.decode(encoded);
        expect(typeNumbers[given.type as keyof typeof typeNumbers]).toBe(Number(generated.type));
        expect(plain(decodeMessage(gen.Message.encode(generated).finish()))).toEqual(given);
      }),
      { numRuns: runs(500) },
    );
  });

  it("does not copy the large entries of a message", () => {
    const entry = (index: number, bytes: number) => ({
      ...{ term: 1, index, type: EntryType.Normal, data: Buffer.alloc(bytes, index) },
    });
    const common = { from: 1n, to: 2n, term: 1, logTerm: 1, index: 4, commit: 4 };
    const entries = [entry(5, 10), entry(6, 100_000), entry(7, 100_000), entry(8, 10)];
    const given = { type: "MsgApp", ...common, entries } as const;
    const parts = encodeParts(given);
    expect(parts).toHaveLength(5);
    expect([parts[1], parts[3]]).toEqual([entries[1]!.data, entries[2]!.data]);
    expect(parts[1]!.buffer).toBe(entries[1]!.data.buffer);
    expect(plain(decodeMessage(Buffer.concat(parts)))).toEqual(plain(given));
  });

  it("accepts a packed list of ids, which other encoders may write", () => {
    const writer = new ProtoWriter();
    writer.messageField(1, (nested) => nested.varintBig(1n).varintBig(2n ** 64n - 1n));
    expect(codec.decodeConfState(writer.finish()).voters).toEqual([1n, 2n ** 64n - 1n]);
  });
});

describe("an invalid message is rejected", () => {
  const app = { type: 3, to: 1n, from: 2n, term: 3n, index: 4n, logTerm: 2n, responses: [] };
  const generated = (fields: Partial<gen.Entry>): gen.Entry => newMessage(gen.Entry, fields);
  const encodeGenerated = (fields: Partial<gen.Message>): Uint8Array =>
    gen.Message.encode(newMessage(gen.Message, fields)).finish();

  it.each([
    ["truncated", encodeGenerated({ type: 8, context: new Uint8Array(8) }).subarray(0, 6)],
    ["unknown message type", encodeGenerated({ type: 99 as never })],
    ["a message that must stay within a member", encodeGenerated({ type: 0 })],
    ["MsgForgetLeader from another member", encodeGenerated({ type: 23 })],
    ["a term above 2^53", encodeGenerated({ type: 8, term: 2n ** 60n })],
    ["a term above 2^63", encodeGenerated({ type: 8, term: 2n ** 63n + 5n })],
    ["a gap between entries", encodeGenerated({ ...app, entries: [generated({ Index: 6n, Term: 3n })] })],
    [
      "an entry with a later term than the leader's",
      encodeGenerated({ ...app, entries: [generated({ Index: 5n, Term: 4n })] }),
    ],
    [
      "an entry with an earlier term than the entry before it",
      encodeGenerated({ ...app, entries: [generated({ Index: 5n, Term: 1n })] }),
    ],
    [
      "an unknown entry type",
      encodeGenerated({ ...app, entries: [generated({ Index: 5n, Term: 3n, Type: 7 as never })] }),
    ],
    ["a proposal without entries", encodeGenerated({ type: 2 })],
    ["a read without context", encodeGenerated({ type: 15 })],
    ["a snapshot message without a snapshot", encodeGenerated({ type: 7 })],
  ])("%s", (_, encoded) => {
    expect(() => decodeMessage(encoded)).toThrow(ProtoError);
  });

  it("decodes any bytes or throws a ProtoError, never another error", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (given) => {
        try {
          decodeMessage(given);
        } catch (error) {
          expect(error).toBeInstanceOf(ProtoError);
        }
      }),
    );
  });
});
