/** Every type of protobuf in JSON. If this fails, a new field of a request is an "internal error", or an answer has a wrong number. */
import {
  create,
  createFileRegistry,
  type DescMessage,
  fromBinary,
  ScalarType,
  toBinary,
  toJsonString,
} from "@bufbuild/protobuf";
import {
  FieldDescriptorProto_Label,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
} from "@bufbuild/protobuf/wkt";
import { describe, expect, test } from "vitest";
import { finish } from "../../../../src/base/async/steps.js";
import { AnswerText } from "../../../../src/net/api/json/answer-text.js";
import { messagesOf } from "../../../../src/net/api/json/messages.js";
import { readMessage } from "../../../../src/net/api/json/read-message.js";
import { testMemory } from "../../../support/fakes/test-memory.js";
import { schema } from "../../../support/schema.js";
import { everyJsonPath } from "../every-method.js";
import { sample } from "./sample.js";

const { OPTIONAL, REPEATED } = FieldDescriptorProto_Label;
const scalars = Object.values(ScalarType).filter((type) => typeof type === "number");

/** A message with two fields of each scalar type: a value and a list. */
function messageOfAll(): DescMessage {
  const field = scalars.flatMap((type) => [
    { name: `one${type}`, number: type, type: type as number, label: OPTIONAL },
    { name: `many${type}`, number: 100 + type, type: type as number, label: REPEATED },
  ]);
  const file = create(FileDescriptorProtoSchema, {
    name: "all.proto",
    syntax: "proto3",
    messageType: [{ name: "All", field }],
  });
  return createFileRegistry(create(FileDescriptorSetSchema, { file: [file] })).getMessage("All")!;
}

const types = [...schema].filter((type) => type.kind === "message");
const readable = types.filter(({ fields }) => fields.every(({ fieldKind }) => fieldKind !== "map"));

describe.each([messageOfAll(), ...readable].map((type) => [type.typeName, type] as const))(
  "%s",
  (_name, type) => {
    test.each([1, 2, 5, 6])("is the same in JSON and in protobuf, sample %i", (depth) => {
      const bytes = toBinary(type, sample(type, depth).message);
      const json = toJsonString(type, fromBinary(type, bytes), { useProtoFieldName: true });
      const read = finish(readMessage(type, json));
      expect(toBinary(type, fromBinary(type, read))).toEqual(bytes);
      const text = new AnswerText(type, [bytes], { before: "", after: "" }, testMemory.pool);
      let written = "";
      while (!text.isOver) written += text.next();
      expect(JSON.parse(Buffer.from(written, "latin1").toString("utf8"))).toEqual(JSON.parse(json));
    });
  },
);

test("no message of the JSON API has a map, which cannot be read", () => {
  const withMap = types.filter((type) => !readable.includes(type));
  const used = [...everyJsonPath.values()].flatMap((path) => Object.values(messagesOf(path)));
  expect(used.filter(({ typeName }) => withMap.some((type) => type.typeName === typeName))).toEqual([]);
});
