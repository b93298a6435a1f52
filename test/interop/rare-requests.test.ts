/**
 * Requests that no known client sends, but that gRPC and HTTP permit. A client of tomorrow may send them, and then gets the answer that
 * etcd gives.
 */
import { connect as connectHttp2 } from "node:http2";
import { connect as connectTcp } from "node:net";
import { text } from "node:stream/consumers";
import { describe, expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { startServer } from "../../src/embedded/testing.js";
import { RangeRequest } from "../../src/gen/etcdserver.js";
import { etcdVersion, type RealEtcd, startEtcd } from "../client/real-etcd.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const rangeBytes = RangeRequest.encode(newMessage(RangeRequest, { key: Buffer.from("k") })).finish();

interface Rarity {
  readonly headers?: Readonly<Record<string, string>>;
  /** Bytes after the known fields. */
  readonly more?: readonly number[];
  /** The client does not end its side. */
  readonly staysOpen?: boolean;
}

/** Returns the gRPC status of a read. */
function statusOf(endpoint: string, { headers = {}, more = [], staysOpen = false }: Rarity): Promise<string> {
  const session = connectHttp2(`http://${endpoint}`);
  const fields = { "content-type": "application/grpc", te: "trailers", ...headers };
  const call = session.request({ ":method": "POST", ":path": "/etcdserverpb.KV/Range", ...fields });
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(rangeBytes.length + more.length, 1);
  call.write(Buffer.concat([prefix, rangeBytes, Buffer.from(more)]));
  if (!staysOpen) call.end();
  call.resume();
  return new Promise<string>((resolve, reject) => {
    const take = (answer: Record<string, unknown>): void => {
      const status = answer["grpc-status"];
      if (status !== undefined) resolve(String(status));
    };
    call.on("response", take).on("trailers", take).on("error", reject);
  }).finally(() => session.destroy());
}

/** Returns the HTTP status of a read as JSON. */
async function httpStatusOf(endpoint: string, method: string, header = "X-None: 1"): Promise<string> {
  const [host, port] = endpoint.split(":");
  const socket = connectTcp(Number(port), host);
  const body = '{"key":"aw=="}';
  const head = [`${method} /v3/kv/range HTTP/1.1`, "Host: x", "Connection: close", header];
  socket.write([...head, `Content-Length: ${body.length}`, "", body].join("\r\n"));
  return (await text(socket)).split(" ")[1] ?? "";
}

const servers = [
  { name: "quorate", start: async () => ownServer(await startServer()) },
  ...(etcdVersion === undefined ? [] : [{ name: "etcd", start: () => startEtcd() }]),
];

function ownServer(server: Awaited<ReturnType<typeof startServer>>): RealEtcd {
  return { endpoint: server.endpoint.replace("http://", ""), stop: () => server.stop() };
}

describe.each(servers)("$name", ({ start }) => {
  const server = forAllTests(start, "stop");

  test.each<readonly [string, string, Rarity]>([
    ["whose client keeps its side open is answered", "0", { staysOpen: true }],
    ["without time has no time left", "4", { headers: { "grpc-timeout": "0S" } }],
    ["with a nanosecond has no time left", "4", { headers: { "grpc-timeout": "1n" } }],
    ["with an empty encoding has none", "0", { headers: { "grpc-encoding": "" } }],
    // Field 200 is a group with another group in it.
    ["with an unknown group is answered", "0", { more: [0xc3, 0x0c, 0x0b, 0x08, 1, 0x0c, 0xc4, 0x0c] }],
    ["with a group that another one ends is refused", "13", { more: [0xc3, 0x0c, 0x08, 1, 0xcc, 0x0c] }],
    ["with a group that does not end is refused", "13", { more: [0xc3, 0x0c, 0x08, 1] }],
  ])("a call %s", async (_what, status, rarity) => {
    expect(await statusOf(server.endpoint, rarity)).toBe(status);
  });

  test.each([
    ["with a nanosecond has no time left", "504", "POST", "Grpc-Timeout: 1n"],
    ["with a time of 0 has no limit", "200", "POST", "Grpc-Timeout: 0S"],
    ["with a method that nobody knows gets the answer of the others", "501", "FOO", undefined],
    ["with a method of HTTP gets it too", "501", "PUT", undefined],
  ])("a JSON call %s", async (_what, status, method, header) => {
    expect(await httpStatusOf(server.endpoint, method, header)).toBe(status);
  });
});
