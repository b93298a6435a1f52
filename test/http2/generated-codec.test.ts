import { expect, test } from "vitest";
import { ProtoError } from "../../src/base/protobuf/protowire.js";
import { AuthUserAddRequest, AuthUserAddResponse } from "../../src/gen/etcdserver.js";
import { generatedCodec } from "../../src/http2/grpc/generated-codec.js";

test("a string that is not UTF-8 is refused, and any other arrives unchanged", () => {
  const { decode } = generatedCodec(AuthUserAddRequest, AuthUserAddResponse);
  const named = (name: Buffer): Buffer => Buffer.concat([Buffer.of(0x0a, name.length), name]);
  expect(() => decode(named(Buffer.of(0x61, 0xff)))).toThrow(
    new ProtoError("string field contains invalid UTF-8"),
  );
  expect(decode(named(Buffer.from("\ufeff\ufffdü"))).name).toBe("\ufeff\ufffdü");
});
