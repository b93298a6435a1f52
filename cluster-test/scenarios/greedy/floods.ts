/** Greedy clients that do not use gRPC: JSON, WebSockets, the metrics and DNS. Each flood returns the function that ends it. */
import { createSocket } from "node:dgram";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import type { Random } from "../../../src/base/prng.js";
import { questionBytes } from "../../../test/support/clients/dns-client.js";
import { clientFrame, upgradeRequest } from "../../../test/support/clients/web-socket.js";
import { pick } from "../effects/draw.js";
import { fillBytes, greedyKeys, largeKey } from "./draw.js";

export interface FloodTarget {
  readonly clientPort: number;
  readonly dnsPort: number;
  readonly token: string;
  /** Of all requests of the flood. */
  readonly bytes: number;
  readonly random: Random;
}

export type Flood = (target: FloodTarget) => () => void;

/** The records below this key answer for `dnsName`. */
export const dnsPrefix = "/skydns/local/skydns/many/";
const dnsName = { name: "many.skydns.local", type: "SRV" };

const allKeys = { key: btoa(greedyKeys.key), range_end: btoa(greedyKeys.rangeEnd) };
const largePut = { key: btoa(largeKey(0)), value: Buffer.alloc(fillBytes).toString("base64") };
const watchAll = { create_request: { ...allKeys, prev_kv: true } };
const requestsMax = 1_500;

/** Sends `request` again and again on some connections, which may read the answers or not. */
function repeat(target: FloodTarget, port: number, request: Buffer | string, opening = ""): () => void {
  const bytes = Buffer.from(request);
  const fitting = Math.ceil(target.bytes / bytes.length);
  const connections = Math.min(fitting, pick(target.random, [1, 8, 64]));
  const times = Math.min(Math.floor(fitting / connections), requestsMax);
  const all = Buffer.concat([Buffer.from(opening), Buffer.alloc(times * bytes.length, bytes)]);
  const reads = target.random.below(3) === 0;
  const sockets = Array.from({ length: connections }, () => connect(port, "127.0.0.1").on("error", () => {}));
  for (const socket of sockets) (reads ? socket.resume() : socket.pause()).write(all);
  return () => {
    // A FIN would wait behind the requests that the member has not read.
    for (const socket of sockets)
      socket.connecting || socket.destroyed ? socket.destroy() : socket.resetAndDestroy();
  };
}

function json(path: string, body: () => string): Flood {
  return (target) => {
    const text = body();
    const head = `POST /v3/${path} HTTP/1.1\r\nHost: a\r\nAuthorization: ${target.token}\r\nContent-Length: ${text.length}`;
    return repeat(target, target.clientPort, `${head}\r\n\r\n${text}`);
  };
}

function webSocket(path: string, frame: () => Buffer): Flood {
  return (target) => {
    const cookie = `\r\nCookie: token=${target.token}\r\n\r\n`;
    return repeat(
      target,
      target.clientPort,
      frame(),
      upgradeRequest(`/v3/${path}`).replace("\r\n\r\n", cookie),
    );
  };
}

const metricsOverHttp2: Flood = ({ clientPort }) => {
  const session = connectHttp2(`http://127.0.0.1:${clientPort}`).on("error", () => {});
  for (let count = 0; count < requestsMax; count++)
    session.request({ ":path": "/metrics" }).on("error", () => {});
  return () => session.destroy();
};

const dnsOverUdp: Flood = ({ dnsPort }) => {
  const socket = createSocket("udp4").on("error", () => {});
  for (let id = 0; id < requestsMax; id++)
    socket.send(questionBytes(dnsName, id, { ednsBytes: 4_096 }), dnsPort, "127.0.0.1");
  return () => socket.close();
};

const dnsOverTcp: Flood = (target) => {
  const question = questionBytes(dnsName, 1);
  return repeat(target, target.dnsPort, Buffer.concat([Buffer.of(0, question.length), question]));
};

export const floods: Readonly<Record<string, Flood>> = {
  "JSON ranges": json("kv/range", () => JSON.stringify(allKeys)),
  "JSON sorts": json("kv/range", () =>
    JSON.stringify({ ...allKeys, sort_target: "MOD", sort_order: "DESCEND" }),
  ),
  "JSON puts": json("kv/put", () => JSON.stringify({ ...largePut, prev_kv: true })),
  "JSON lists": json("kv/txn", () => `{"compare":[${Array(fillBytes / 2).fill("{}")}]}`),
  "JSON watches": json("watch", () => JSON.stringify(watchAll)),
  "WebSocket watches": webSocket("watch", () => clientFrame(JSON.stringify(watchAll))),
  "WebSocket puts": webSocket("kv/put", () => clientFrame(JSON.stringify(largePut))),
  "WebSocket messages without an end": webSocket("watch", () =>
    clientFrame(" ".repeat(fillBytes)).fill(0x01, 0, 1),
  ),
  "metrics over HTTP/1.1": (target) =>
    repeat(target, target.clientPort, "GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n"),
  "metrics over HTTP/2": metricsOverHttp2,
  "DNS over UDP": dnsOverUdp,
  "DNS over TCP": dnsOverTcp,
};
