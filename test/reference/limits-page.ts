/** docs/reference/limits.md, from the constants of the code. */
import { failures, type PlainErrorCode } from "../../src/base/etcd/errors.js";
import { limits, pressureParts } from "../../src/base/limits.js";
import { clientLimits } from "../../src/client/limits.js";
import { auditLimits } from "../../src/extensions/audit/limits.js";
import { dnsLimits } from "../../src/extensions/dns/limits.js";
import { keyListLimits } from "../../src/extensions/keys/limits.js";
import { rebootLimits } from "../../src/extensions/reboots/limits.js";
import { http2Limits } from "../../src/http2/limits.js";
import { divideMemory, type MemoryShares } from "../../src/memory/shares.js";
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

const smallest = (share: keyof MemoryShares): string => size(divideMemory(256 * 2 ** 20)[share]);
const largest = (share: keyof MemoryShares): string => size(divideMemory(Number.POSITIVE_INFINITY)[share]);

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
  ["the size of the writes that wait at one member", size(member.waitingWriteBytesMax), tooMany],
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
  [
    "keys, leases, users and roles",
    "about two thirds of the heap",
    "the same, with `the memory for keys is nearly full`",
  ],
  [
    "free disk space",
    `${size(member.diskMarginBytesMin)} to ${size(member.diskMarginBytesMax)}`,
    "the same, with the space that is left",
  ],
  [
    "the keys of one delete",
    "on a nearly full disk, at most half of what is left above 1 MiB",
    "the same, with `delete them in parts`",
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
  `If a call is refused, find its error below. Raise the limit by its flag, if it has one, at all members. After \`database space exceeded\`,
[free space](../operate/space.md). After \`too many requests\`, retry with back-off; \`quorate why\` names the busiest client. The JSON API answers
ResourceExhausted with status 429.

## Requests

${limitTable(requests)}

## Data

${limitTable(data)}

## The memory budget

A member measures two figures: its resident anonymous memory against the limit of its container or host, and the JavaScript heap against its
own limit. That is 60 % of the container, or \`NODE_OPTIONS=--max-old-space-size=<MiB>\`; a lower one makes the member assume a smaller
container, down to 256 MiB. An embedded member measures the whole program. Work is slowed down before any is refused:

| Memory is | Container | Heap | What happens |
|---|---|---|---|
| tight | ${pressureCells(0)} | Large work takes turns, with equal shares for all connections: requests from ${size(member.turnBytesMin)}, HTTP/1.1 headers from ${size(http2.narrowWindowBytes)}, WebSocket messages from ${size(member.largeAccountBytes)}, long ranges, sorts. HTTP/2 windows narrow to ${size(http2.narrowWindowBytes)}, unless that stops all streams of a proxy, as with HAProxy. A connection that had already sent much is not read until its turn, so its small calls wait too. One with a keep-alive stream is always read. Ranges are read as fast as each client takes them. |
| full | ${pressureCells(1)} | A connection that holds more than ${size(member.largeAccountBytes)} gets no new call. Its new watches wait; after ${member.watchWaitMsMax / 1_000} s, or beyond ${size(http2.earlyMessageBytesMax)} of requests, their stream ends. |
| critical | ${pressureCells(2)} | The same from ${size(member.smallAccountBytes)}. The connections that hold most are closed, and the member logs their addresses. Of new connections, the newest ${member.lateConnectionsMax} stay open. |

Work also takes turns while requests and answers on their way exceed ${percent(member.passingPart)} of the heap's limit, or ${size(member.passingBytesMax)}. Memory is full or
critical only if a garbage collection confirms it, and if clients hold at least a 32nd of that limit. A container that garbage has made
critical counts as critical if it is still full without it. After such a collection, the member returns the free pages of glibc to the system. That needs
the optional package \`ffi-rs\`: do not install with \`--omit=optional\`. Before a collection in a full container, a member that is not embedded
empties its block cache.

A refused call had no effect. It gets Unavailable (JSON: status 503), after which Go's clients repeat reads and open watches again. Python's pass the error on:

\`\`\`
etcdserver: too many requests for the memory of this member: this connection holds about 34.0 MiB
\`\`\`

Go's clientv3 gets \`there is no connection available\` instead, after which it also repeats writes. **Never refused** for memory are probes, metrics,
\`Status\`, \`Alarm\`, keep-alives, \`LeaseRevoke\`, \`DeleteRange\` and \`Compact\`. They end only with their connection.

If work that no connection holds, such as a backlog of long transactions, makes the container's memory critical, all requests that add data get
Unavailable until it has passed. Go's clientv3 repeats them, except \`Lock\`, \`Campaign\` and \`Proclaim\`.

| Always bounded | How |
|---|---|
| requests of an HTTP/1.1 connection | one at a time; the next begins when the answer to the last is sent |
| events for a client that does not read | they stay in the history |
| the events of one revision | above ${percent(member.watchKeptHeapPart)} of the heap, they are read from the store while they are sent; the watch gets one response, or fragments |
| a transaction, at ${member.txnOpBytes} bytes for each operation plus the values that it keeps | half of the heap; beyond it ResourceExhausted: \`the transaction is too large for the memory of this member\` |
| keys, leases, users and roles | see Data above. A connection that keeps adding leases, users or roles is refused first, then other connections that add them, and keys last. DNS records count with their values |
| the deletion of a role | if its holders take more than a quarter of the heap, the role is first revoked from them one by one. After a failure, delete it again |
| the values of all reboot groups | 10 MiB in a container of 256 MiB, up to 256 MiB; beyond it, their metrics and the warnings about overdue machines are missing |
| snapshots that are sent at once, each with the names of the users and roles, ${smallest("snapshotRecordBytesMax")} to ${largest("snapshotRecordBytesMax")} of their content at most, and 512 KiB, or 2 MiB if it began while memory was tight | as for requests and answers on their way; further ones wait. While memory is not tight, one more begins every ${member.snapshotWaitMs / 1_000} s |
| the log in memory | ${smallest("lateFollowerBytesMax")} in a container of 256 MiB, up to ${largest("lateFollowerBytesMax")}; beyond it, a lagging follower gets a snapshot |
| log entries that are not applied | ${smallest("uncommittedBytesMax")} there, up to ${largest("uncommittedBytesMax")}; further writes wait |
| revisions that are not flushed | ${smallest("pendingRevisionBytesMax")} there, up to ${largest("pendingRevisionBytesMax")}; applying waits |
| the block cache | ${smallest("blockCacheBytesMax")} there, up to ${largest("blockCacheBytesMax")} |
| what long ranges read ahead | another ${percent(member.readAheadCachePart)} of that; beyond it, they read ${size(member.fetchShortBytesMax)} at a time |

**Not bounded** by the member:

- What arrives between two measurements, and TLS handshakes until they end.
- What Node.js has read ahead on an HTTP/1.1 connection that waits: up to 192 KiB each.
- The socket buffers of the kernel, which cgroup v2 counts for the container. Only the socket itself counts here, as ${size(http2.connectionBytes / 4)}.
- The CPU time of a transaction, as in etcd. Nested ones can compare thousands of ranges, and later writes wait for them.
- Data that another member with more memory has accepted. Give all members the same.
- Leases with their keys, users and roles while a member loads a snapshot, and DNS records while it reads them all again. The old ones
  stay in memory until then. A full member may exit at that point, and starts again with the new data.
- The same records during the full resync of a standby, and in a snapshot from an etcd member. The heap needs room for the old and the new ones.
- The names of users and roles while a snapshot is saved. A member refuses new ones early enough to leave room for two copies, and keys early enough for one.
- Watches of keys of 50 to 128 KB at a member that is full of such keys: V8 leaves gaps beside them, and only those of one kind count at a time.
- The keys of a lease for an etcd member that asks this one as its leader.
- The memory of an embedding program. Once a member has forced a garbage collection, V8 no longer ends the program early for
  "ineffective mark-compacts", but only when its heap is full.

\`quorate_client_memory_used_bytes\` is a rough account that only chooses whom to slow down: a watch counts as ${member.watchBytes} bytes plus its keys, a call
as ${size(http2.streamBytes)} plus its request, a connection as ${size(http2.connectionBytes)}, and an unsent event once for each watcher. \`quorate_client_memory_budget_bytes\` is that
plus what is free until memory is full. \`quorate_client_memory_refusals_total\` and \`quorate_client_memory_evictions_total\` count refusals and
closed connections.

## Connections

${limitTable(connections)}

## Extensions and the client

${limitTable(extensions)}`,
);

function pressureCells(level: 0 | 1 | 2): string {
  return `${percent(pressureParts.container[level])} | ${percent(pressureParts.heap[level])}`;
}
