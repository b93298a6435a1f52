/**
 * The floor: the least that Node.js processes can do for a replicated, durable put. It shows how much of a member's cost is that of the
 * runtime and the kernel. It takes a member's flags, and prints "ready".
 *
 * The member that a client asks, the origin, sends the put to the leader, which sends it to all followers. Each member writes it with one
 * synced write, and tells the leader and the origin. The origin answers when a majority has it.
 *
 * The first member always leads. There are no heartbeats, no store and no checks: each request counts as a put.
 */
import { constants, openSync, readFileSync, write, writeFileSync } from "node:fs";
import * as net from "node:net";
import * as tls from "node:tls";
import { frame, readFrames, serveCalls } from "./frames.ts";

const logBytes = 16 * 2 ** 20;
const redialMs = 20;
const leader = 0;
/** The types of the frames between members. Their flags name the origin, and their stream is its number for the put. */
const Message = { Propose: 0, Append: 1, Stored: 2 } as const;

const flag = (name: string): string => process.argv[process.argv.indexOf(`--${name}`) + 1]!;
const members = flag("initial-cluster")
  .split(",")
  .map((member) => member.split("=") as [name: string, url: string]);
const self = members.findIndex(([name]) => name === flag("name"));
const majority = Math.floor(members.length / 2) + 1;
const secure = process.argv.includes("--peer-cert-file") && {
  cert: readFileSync(flag("peer-cert-file")),
  key: readFileSync(flag("peer-key-file")),
  ca: readFileSync(flag("peer-trusted-ca-file")),
};

// A write into allocated space needs no journal commit.
writeFileSync(flag("data-dir"), Buffer.alloc(logBytes), { flag: "wx", flush: true });
const log = openSync(flag("data-dir"), constants.O_WRONLY | constants.O_DSYNC);
let logEnd = 0;

/** The puts of this member's clients, by their number. */
const waiting = new Map<number, { copies: number; readonly answer: () => void }>();
let puts = 0;

function noteCopy(origin: number, number: number): void {
  const put = origin === self ? waiting.get(number) : undefined;
  if (put === undefined || ++put.copies < majority) return;
  waiting.delete(number);
  put.answer();
}

function append(origin: number, number: number, request: Buffer): void {
  if (logEnd + request.length > logBytes) logEnd = 0;
  write(log, request, 0, request.length, logEnd, (error) => {
    if (error !== null) throw error;
    noteCopy(origin, number);
    const stored = frame(Message.Stored, origin, number);
    links[origin]?.write(stored);
    if (origin !== leader) links[leader]?.write(stored);
  });
  logEnd += request.length;
}

function propose(origin: number, number: number, request: Buffer): void {
  const message = frame(self === leader ? Message.Append : Message.Propose, origin, number, request);
  if (self !== leader) return void links[leader]!.write(message);
  for (const link of links) link?.write(message);
  append(origin, number, request);
}

function listen(url: string, accept: (socket: net.Socket) => void): Promise<void> {
  const { hostname, port } = new URL(url);
  // A connection ends with an error when the other side is killed.
  const accepted = (socket: net.Socket): void => accept(socket.setNoDelay().on("error", () => {}));
  const server = secure
    ? tls.createServer({ ...secure, requestCert: true, ALPNProtocols: ["h2"] }, accepted)
    : net.createServer(accepted);
  return new Promise((resolve) => server.listen(Number(port), hostname, resolve));
}

/** Dials until the other member greets. A connection alone proves nothing, because a relay may have accepted it. */
function dial(url: string): Promise<net.Socket> {
  const { hostname: host, port } = new URL(url);
  const address = { host, port: Number(port) };
  const socket = (secure ? tls.connect({ ...secure, ...address }) : net.connect(address)).setNoDelay();
  return new Promise((resolve) => {
    const redial = (): void => void setTimeout(() => resolve(dial(url)), redialMs);
    socket.on("error", () => {}).once("close", redial);
    socket.once("data", () => resolve(socket.off("close", redial)));
  });
}

await listen(flag("listen-peer-urls"), (socket) => {
  socket.write("hello");
  readFrames(socket, 0, (type, origin, number, request) => {
    if (type === Message.Propose) propose(origin, number, request);
    else if (type === Message.Append) append(origin, number, request);
    else noteCopy(origin, number);
  });
});
/** By member. There is none to this one. */
const links = await Promise.all(members.map(([, url], at) => (at === self ? undefined : dial(url))));
await listen(flag("listen-client-urls"), (socket) =>
  serveCalls(socket, (request, answer) => {
    waiting.set(++puts, { copies: 0, answer });
    propose(self, puts, request);
  }),
);
console.log("ready");
