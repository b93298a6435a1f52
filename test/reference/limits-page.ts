/** docs/reference/limits.md, from the constants of the code. */
import { failures, type PlainErrorCode } from "../../src/base/etcd/errors.js";
import { limits } from "../../src/base/limits.js";
import { clientLimits } from "../../src/client/limits.js";
import { auditLimits } from "../../src/extensions/audit/limits.js";
import { dnsLimits } from "../../src/extensions/dns/limits.js";
import { keyListLimits } from "../../src/extensions/keys/limits.js";
import { rebootLimits } from "../../src/extensions/reboots/limits.js";
import { http2Limits } from "../../src/http2/limits.js";
import { standbyLimits } from "../../src/replication/standby/limits.js";
import { configOf } from "../server/flags/loaded.js";
import { page, table } from "./markdown.js";

export const shownLimits = new Set<string | symbol>();

/** Notes which constants the page shows. */
function noted<Limits extends object>(constants: Limits): Limits {
  return new Proxy(constants, {
    get: (target, name) => {
      shownLimits.add(name);
      return Reflect.get(target, name);
    },
  });
}

const member = noted(limits);
const http2 = noted(http2Limits);
const config = await configOf([]);

const count = (number: number): string => number.toLocaleString("en-US");
const percent = (part: number): string => `${100 * part} %`;
const seconds = (ms: number): string => `${count(ms / 1_000)} s`;
const error = (code: PlainErrorCode): string => `${failures[code][0]}: \`${failures[code][1]}\``;

function size(bytes: number): string {
  const power = Math.min(3, Math.floor(Math.log2(bytes + 1) / 10));
  return `${count(Math.round((100 * bytes) / 1024 ** power) / 100)} ${["bytes", "KiB", "MiB", "GiB"][power]}`;
}

type Row = readonly [limit: string, value: string, beyond: string];

const limitTable = (rows: readonly Row[]): string => table(["Limit", "Value", "Beyond it"], rows);

const tooMany = error("RequestTooManyRequests");
const { requestBytesMax, quotaBytes, requestTimeoutMs } = config.member;

const requests: readonly Row[] = [
  ["a write (`--max-request-bytes`)", size(requestBytesMax), error("RequestTooLarge")],
  [
    `any message: that limit plus ${size(member.requestOverheadBytesMax)}`,
    size(requestBytesMax + member.requestOverheadBytesMax),
    "ResourceExhausted: `grpc: received message larger than max`",
  ],
  ["operations of a transaction (`--max-txn-ops`)", count(config.txnOpsMax), error("TooManyOps")],
  ["depth of nested transactions", count(member.txnDepthMax), error("TooManyOps")],
  ["depth of a JSON request", count(member.jsonDepthMax), "InvalidArgument: `exceeded max depth`"],
  [
    "a WebSocket message: four times the limit of any message",
    size(4 * (requestBytesMax + member.requestOverheadBytesMax)),
    `close code 1009; 1008 for more fragments than at ${size(http2.webSocketFragmentBytes)} each`,
  ],
  ["an answer", size(member.answerBytesMax), "ResourceExhausted: `trying to send message larger than max`"],
  [
    "time to read an answer whose revision was compacted meanwhile",
    seconds(member.heldRevisionsMsMax),
    error("Compacted"),
  ],
  ["wait for a quorum (5 s plus two election timeouts)", seconds(requestTimeoutMs), error("Timeout")],
  ["writes, or linearizable reads, that wait at one member", count(member.waitingRequestsMax), tooMany],
  ["requests that arrive while the oldest one waits", count(member.waitPlacesMax), tooMany],
  ["writes that are not committed yet", size(member.uncommittedBytesMax), tooMany],
  ["TTL of a lease", `${count(member.leaseTtlSecondsMax)} s`, error("LeaseTTLTooLarge")],
  ["passwords that wait to be checked", count(member.passwordsWaitingMax), tooMany],
  ["the same from one address", count(member.passwordsOfAddressMax), tooMany],
  [
    "valid simple tokens",
    count(member.sessionsMax),
    `the least recently used one expires; ${error("InvalidAuthToken")}`,
  ],
];

const data: readonly Row[] = [
  ["live data (`--quota-backend-bytes`)", size(quotaBytes), error("NoSpace")],
  ["keys", "about two thirds of the heap", "the same, with `the memory for keys is nearly full`"],
  [
    "free disk space",
    `${size(member.diskMarginBytesMin)} to ${size(member.diskMarginBytesMax)}`,
    "the same, with the space that is left",
  ],
  ["learners (`--max-learners`)", count(config.member.learnersMax), error("TooManyLearners")],
  [
    "users and prefixes with a usage limit",
    count(member.usageLimitsMax),
    `ResourceExhausted: \`there are ${member.usageLimitsMax} limits already\``,
  ],
  ["name of such a user or prefix", size(member.limitSubjectBytesMax), "InvalidArgument"],
  ["peer URLs of a member", `${count(member.peerUrlsCharactersMax)} characters`, error("MemberBadURLs")],
  ["client URLs of another site", `${count(standbyLimits.urlsCharactersMax)} characters`, "InvalidArgument"],
  [
    "the file of `--config-file`",
    size(member.configFileBytesMax),
    "the member does not start: `it is not a configuration file`",
  ],
];

const goAway = "GOAWAY with ENHANCE_YOUR_CALM";
const connections: readonly Row[] = [
  [
    "connections, or fewer by the limit of open files",
    count(http2.connectionsMax),
    "an idle one is closed, or else the new one",
  ],
  [
    "streams of a connection (or `--max-concurrent-streams`)",
    count(http2.connectionStreamsMax),
    "REFUSED_STREAM; gRPC clients wait",
  ],
  ["unsent answers of a connection", size(http2.connectionSendBytesMax), "REFUSED_STREAM for new calls"],
  [
    "unprocessed requests of a connection",
    size(http2.connectionReceiveBytesMax),
    "the stream is reset with ENHANCE_YOUR_CALM",
  ],
  ["headers of HTTP/1.1", size(http2.http1HeadBytesMax), "status 431"],
  [
    "headers of HTTP/2, decoded",
    size(http2.headerListBytesMax),
    "the stream is reset with ENHANCE_YOUR_CALM",
  ],
  [
    "the same, encoded",
    `${size(http2.headerBlockBytesMax)} in ${http2.continuationFramesMax} frames`,
    goAway,
  ],
  ["the text of a gRPC error", size(http2.statusTextBytesMax), "it is cut, and ends with `…`"],
  ["time for a TLS handshake, or for headers", seconds(http2.handshakeTimeoutMs), "the connection is closed"],
  [
    "time between pings (`--grpc-keepalive-min-time`)",
    `at least ${seconds(config.grpc.keepaliveMinTimeMs)}`,
    `${goAway}: \`too_many_pings\``,
  ],
  [
    "calls cancelled before their answer",
    `${count(http2.streamResetsBurst)}, then ${count(http2.streamResetsPerSecond)} a second`,
    goAway,
  ],
  [
    "frames without effect",
    `${count(http2.idleFramesBurst)}, then ${count(http2.idleFramesPerSecond)} a second`,
    goAway,
  ],
  [
    "SETTINGS frames",
    `${count(http2.settingsBurst)}, then ${count(http2.settingsPerSecond)} a second`,
    goAway,
  ],
  ["control frames that a client does not read", size(http2.controlBytesMax), "the connection is closed"],
];

const extensions: readonly Row[] = [
  [
    "entries of one key listing",
    count(keyListLimits.entriesMax),
    "the answer has the total; ask for the next page",
  ],
  ["lines of one audit search", count(auditLimits.answerLinesMax), "the next search continues there"],
  ["keys in one audit line", count(auditLimits.keysMax), "the others are left out"],
  ["a DNS answer over UDP", `${count(dnsLimits.udpBytesMax)} bytes`, "truncated; the client asks over TCP"],
  [
    "a DNS answer over TCP",
    `${count(dnsLimits.tcpBytesMax)} bytes`,
    "see [service discovery](../develop/service-discovery.md)",
  ],
  [
    "records examined for one DNS query",
    count(dnsLimits.recordsExaminedMax),
    "see [service discovery](../develop/service-discovery.md)",
  ],
  ["body of a FleetLock request", size(rebootLimits.fleetLockBodyBytesMax), "the request is refused"],
  ["FleetLock id or group", `${rebootLimits.nameCharactersMax} characters`, "the request is refused"],
  [
    "a request of the TypeScript client, by default",
    size(clientLimits.clientSendBytesMax),
    "ResourceExhausted",
  ],
  ["a live copy of that client, by default", size(clientLimits.clientLiveBytesMax), "ResourceExhausted"],
];

export const limitsPage = page(
  "Limits",
  `Each limit that a client or an operator can reach, with its default and its error. The JSON API answers ResourceExhausted with status 429.

## Requests

${limitTable(requests)}

## Data

${limitTable(data)}

[Space](../operate/space.md) says how to free space.

## The memory budget

One budget covers what clients can make a member hold: connections, requests, answers, sorts, watches, leases, users and roles. It is
${percent(member.memoryHeapPart)} of the JavaScript heap, whose limit is 60 % of the memory of the host or container. For a larger budget, give the member more memory,
or set \`NODE_OPTIONS=--max-old-space-size=<MiB>\`. Members that are embedded in one program share one budget.

${limitTable([
  [
    "answers that wait for their clients",
    `${percent(member.answersKeptPart)} of the budget, at most ${size(member.answersKeptBytesMax)}`,
    "no error: ranges are read from the store as fast as each client takes them",
  ],
  [
    "leases, users and roles",
    percent(member.memoryStoredPart),
    "new ones are refused, first to the connections that made many",
  ],
  [
    "everything",
    percent(member.memoryOpenPart),
    "a connection may hold a quarter of what is free; its further calls and watches are refused",
  ],
  ["everything", "100 %", "the connection that holds most is closed, and the member logs its address"],
  ["the events of one revision for a watch", "100 %", "the watch is cancelled as after a compaction"],
])}

So a greedy client is refused while the others are served. A refused call gets ResourceExhausted, and a refused watch is cancelled, with
this text:

\`\`\`
etcdserver: too many requests for the memory budget of 46 MiB: 35 MiB are in use, 34 MiB by this connection
\`\`\`

A refused call had no effect, unless the text ends with \`the transaction was applied\`. A watch counts as ${member.watchBytes} bytes plus its keys, a
lease as ${member.leaseBytes} bytes, an open call as ${size(http2.streamBytes)} plus its request, and a connection as ${size(http2.connectionBytes)}, or ${size(http2.tlsConnectionBytes)} with TLS.

The metrics \`quorate_client_memory_budget_bytes\` and \`quorate_client_memory_used_bytes\` show the budget and its use.
\`quorate_client_memory_refusals_total\` and \`quorate_client_memory_evictions_total\` count refusals and closed connections.

## Connections

${limitTable(connections)}

## Extensions and the client

${limitTable(extensions)}`,
);
