import { expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { PutRequest } from "../../src/gen/etcdserver.js";

test("a message has its fields, and for those that are missing or undefined what an empty message has", () => {
  const key = Uint8Array.of(1);
  const fields = { key, lease: undefined } as unknown as Partial<PutRequest>;
  const put = newMessage(PutRequest, fields);
  expect(put).toEqual({ ...PutRequest.decode(new Uint8Array()), key });
  expect(PutRequest.decode(PutRequest.encode(put).finish()).key).toEqual(key);
  expect(newMessage(PutRequest).key).toHaveLength(0);
});
