/** The metadata that a program adds to a call. */
import type { CallMetadata } from "../../http2/client/client.js";
import { GrpcCode, unsentError } from "../errors.js";

/** The names that gRPC allows, without those that belong to it or that HTTP/2 forbids. */
const allowedName =
  /^(?!grpc-|content-|(?:te|host|connection|keep-alive|proxy-connection|transfer-encoding|upgrade)$)[a-z0-9_.-]+$/;

export function isHeaderValue(value: unknown): value is string {
  return typeof value === "string" && /^[ -~]*$/.test(value);
}

/** Returns them with names in lower case. Errors: `QuorateClientError` InvalidArgument. It never shows a value, which may be a secret. */
export function metadataOf(headers: Readonly<Record<string, string>>): CallMetadata {
  const pairs = Object.entries(headers).map(([given, value]) => {
    const name = given.toLowerCase();
    if (!allowedName.test(name))
      throw unsentError(GrpcCode.InvalidArgument, `a call cannot have the header ${JSON.stringify(given)}`);
    if (!isHeaderValue(value))
      throw unsentError(GrpcCode.InvalidArgument, `the header ${name} must be a string of printable ASCII`);
    return [name, value.trim()];
  });
  return Object.fromEntries(pairs);
}
