/** Parses endpoints as etcd's clients write them: `host:port`, `http://…`, `https://…`, `unix:///path`. */
import { parseHost } from "../../base/go/url.js";
import { GoValueError } from "../../base/go/values.js";
import { ipVersion } from "../../base/ip-version.js";
import type { SocketAddress } from "../../http2/server/server-contract.js";
import { GrpcCode, type QuorateClientError, unsentError } from "../errors.js";

export interface ParsedEndpoint {
  /** The endpoint as the caller wrote it. Errors show this name. */
  readonly name: string;
  readonly address: SocketAddress;
  /** "optional": use TLS if the client has TLS settings. */
  readonly tls: "required" | "forbidden" | "optional";
}

/** Go's clients use it too if an endpoint names no port. */
const defaultPort = 443;
const portMax = 65_535;

/** Errors: `QuorateClientError` InvalidArgument for an unknown scheme, without an address, or with an invalid port. */
export function parseEndpoint(text: string): ParsedEndpoint {
  const name = text.trim();
  const [, scheme = "", rest = name] = /^([a-z]+):\/\/(.*)$/is.exec(name) ?? [];
  switch (scheme.toLowerCase()) {
    case "":
      // Also "unix:path", as gRPC's libraries write it.
      return { name, address: addressOf(name, rest), tls: "optional" };
    case "http":
      return { name, address: addressOf(name, rest.replace(/\/.*/s, "")), tls: "forbidden" };
    case "https":
      return { name, address: addressOf(name, rest.replace(/\/.*/s, "")), tls: "required" };
    case "unix":
      return { name, address: addressOf(name, `unix:${rest}`), tls: "forbidden" };
    case "unixs":
      return { name, address: addressOf(name, `unix:${rest}`), tls: "required" };
    default:
      throw invalidEndpoint(name, "has an unknown scheme");
  }
}

function addressOf(name: string, text: string): SocketAddress {
  if (text === "" || text === "unix:") throw invalidEndpoint(name, "has no address");
  if (text.startsWith("unix:")) return { path: text.slice("unix:".length) };
  if (ipVersion(text) === 6) return { host: text, port: defaultPort };
  const [, host, port = defaultPort] = /^(\[.*\]|[^:]*)(?::(\d{1,5}))?$/.exec(text) ?? [];
  if (host === undefined || Number(port) > portMax) throw invalidEndpoint(name, "is not host:port");
  return { host: hostOf(host, name), port: Number(port) };
}

function hostOf(text: string, name: string): string {
  // Go's clients take a port alone as one of this machine.
  if (text === "") return "localhost";
  const literal = text.startsWith("[") ? text.slice(1, -1) : "";
  // A member list that an earlier release has stored may have one in brackets.
  if (ipVersion(literal) === 4) return literal;
  // Without a scheme, a zone is written as in an address.
  if (ipVersion(literal) === 6 && !name.includes("://")) return literal;
  try {
    return parseHost(text, name);
  } catch (error) {
    if (error instanceof GoValueError) throw invalidEndpoint(name, `is invalid: ${error.message}`);
    throw error;
  }
}

function invalidEndpoint(name: string, problem: string): QuorateClientError {
  const text = `endpoint ${JSON.stringify(name)} ${problem}`;
  return unsentError(GrpcCode.InvalidArgument, text);
}
