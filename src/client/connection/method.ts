/** Describes the generated RPC methods for the connection. No public type refers to this file, so the types of http2 stay unpublished. */
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import type { MethodPath } from "../../gen/descriptors.js";
import {
  type CallName,
  type GeneratedService,
  pathOf,
  type RequestOf,
  type ResponseOf,
} from "../../http2/grpc/generated-codec.js";
import type { ClientMethod } from "./connection.js";

/** Refuses a lone surrogate, as Go's protobuf refuses invalid UTF-8. Sent as U+FFFD, two passwords or names would become one. */
class StrictWriter extends BinaryWriter {
  override string(text: string): this {
    if (!text.isWellFormed()) throw new Error("string field contains invalid UTF-8");
    return super.string(text);
  }
}

/** Describes a method of a generated service. "read" makes it repeatable. `addNames` gives responses their second names (names.ts). */
export function clientMethod<
  Service extends GeneratedService,
  Name extends CallName<Service>,
  Response = ResponseOf<Service, Name>,
>(
  service: Service,
  name: Name,
  kind: "read" | "write",
  addNames = (response: ResponseOf<Service, Name>) => response as Response,
): ClientMethod<RequestOf<Service, Name>, Response> {
  const { requestType, responseType } = service.methods[name]!;
  return {
    path: pathOf(service, name) as MethodPath,
    repeatable: kind === "read",
    encode: (message) => requestType.encode(message, new StrictWriter()).finish(),
    decode: (bytes) => addNames(responseType.decode(bytes) as ResponseOf<Service, Name>),
  };
}
