/** Description of one RPC method for the connection. */
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import type { MethodPath } from "../../gen/descriptors.js";
import type { MessageFns } from "../../gen/etcdserver.js";

export interface ClientMethod<Request, Response> {
  readonly path: MethodPath;
  /**
   * True if the client may send the request twice. False for writes: they are never sent again once they may
   * have arrived.
   */
  readonly repeatable: boolean;
  /** True if the answer can depend on other clients, as that to a lock. Then a late answer says nothing about the member. */
  readonly waits?: boolean;
  /** True if the call never logs in, and has a token only if the client has one. A login may wait at the member that is in doubt. */
  readonly isProbe?: boolean;
  encode(request: Request): Uint8Array;
  decode(bytes: Uint8Array): Response;
}

/** Refuses a lone surrogate, as Go's protobuf refuses invalid UTF-8. Sent as U+FFFD, two passwords or names would become one. */
class StrictWriter extends BinaryWriter {
  override string(text: string): this {
    if (/\p{Surrogate}/u.test(text)) throw new Error("string field contains invalid UTF-8");
    return super.string(text);
  }
}

/** Describes a method that uses the generated codecs. "read" makes it repeatable. */
export function clientMethod<Request, Response>(
  path: MethodPath,
  kind: "read" | "write",
  request: MessageFns<Request>,
  response: Pick<MessageFns<Response>, "decode">,
): ClientMethod<Request, Response> {
  return {
    path,
    repeatable: kind === "read",
    encode: (message) => request.encode(message, new StrictWriter()).finish(),
    decode: (bytes) => response.decode(bytes),
  };
}
