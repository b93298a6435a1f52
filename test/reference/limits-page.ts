/** docs/reference/limits.md, from the constants of the code. */
import { failures, type PlainErrorCode } from "../../src/base/etcd/errors.js";
import { limits, pressureParts } from "../../src/base/limits.js";
import { clientLimits } from "../../src/client/limits.js";
import { auditLimits } from "../../src/extensions/audit/limits.js";
import { dnsLimits } from "../../src/extensions/dns/limits.js";
import { keyListLimits } from "../../src/extensions/keys/limits.js";
import { standbyLimits } from "../../src/extensions/standby/limits.js";
import { rebootLimits } from "../../src/fleet/limits.js";
import { http2Limits } from "../../src/http2/limits.js";
import { dataRoomBytes } from "../../src/memory/data-limit.js";
import { divideMemory, type MemoryShares } from "../../src/memory/shares.js";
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

const share = (name: keyof MemoryShares): string =>
  `${size(divideMemory(256 * 2 ** 20)[name])} | ${size(divideMemory(Number.POSITIVE_INFINITY)[name])}`;
const dataRoom = (containerMib: number): string =>
  `${count(Math.floor(dataRoomBytes(containerMib * 2 ** 20) / 2 ** 20))} MiB`;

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
  [
    "wait without a deadline, or without progress (5 s plus two election timeouts)",
    seconds(requestTimeoutMs),
    error("Timeout"),
  ],
  ["writes, or linearizable reads, that wait at one member", count(member.waitingRequestsMax), tooMany],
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
    "[by memory](#the-memory-budget)",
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
  [
    "time for a client's TLS handshake, or for headers",
    seconds(http2.handshakeTimeoutMs),
    "the connection is closed",
  ],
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
  ["instances on one machine", count(rebootLimits.instancesOnMachineMax), "it gets no reboot slot"],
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
ResourceExhausted with status 429, but ends a call that overload refuses with a timeout.

## Requests

${limitTable(requests)}

## Data

${limitTable(data)}

## The memory budget

| The error says | Do this |
|---|---|
| \`the memory for keys is nearly full\`, or for \`leases, users and roles\` | [Delete data, or add memory](../operate/space.md#out-of-memory). |
| \`too many requests for the memory of this member\` (Unavailable; JSON: 503) | Retry with back-off: the call had no effect. If it lasts, look for a client that leaks watches or does not read its answers, or add memory. Go's clientv3 gets \`there is no connection available\`, and retries by itself. |
| \`the transaction is too large for the memory of this member\` | Split it. At ${count(member.txnOpBytes)} bytes for each operation, plus its values, it may take half of the heap. |

Give all members the same memory: each must hold what another has accepted. Probes, metrics, \`Status\`, \`Alarm\`, keep-alives, \`LeaseRevoke\`,
\`DeleteRange\` and \`Compact\` are never refused for memory.

A member's limit is that of its container, or the memory of its host. At its start, it gives the JavaScript heap up to 60 % of that. If you lower the
limit while the member runs, it adapts within a second. It also follows a limit that rises again, but only up to the one that it started with, because
the heap's limit is fixed. To use more memory than that, restart it.

On a shared host, set \`MemoryMax=\` or \`NODE_OPTIONS=--max-old-space-size=<MiB>\`: with a smaller heap, the member assumes a smaller container.

### Memory for data

Keys, leases, users and roles may take ${dataRoom(256)} in a container of 256 MiB, ${dataRoom(1024)} in one of 1 GiB, and ${dataRoom(4096)} in one of 4 GiB. That includes
the memory that deleting them would need. Beyond that amount, or when they fill the heap to ${percent(pressureParts.heap[1])}, the member refuses requests that add data. A
connection that keeps adding leases, users or roles is already refused at nine tenths of it.

Until a compaction drops it, each past revision takes about 32 bytes of the memory for keys. So the writes of a single key can fill that
memory. A compaction then frees it, and no key needs to be deleted.

### Memory for caches

| Cache | In a container of 256 MiB | At most | When it is full |
|---|---|---|---|
| the log in memory | ${share("lateFollowerBytesMax")} | A lagging follower gets a snapshot. |
| the block cache | ${share("blockCacheBytesMax")} | Values are read from disk. |
| the values of all reboot groups | ${share("rebootGroupBytesMax")} | Their metrics and warnings are missing. |

### Memory for clients

Requests and answers in transit may take ${percent(member.passingPart)} of the heap, and at most ${size(member.passingBytesMax)}. Beyond that, large work waits for a reservation of memory: requests of
${size(member.reservationBytesMin)} or more, long ranges, and snapshots. The member also acts when its total use reaches one of these levels, in the container or in the heap:

| Level | Of the container | Of the heap | What the member does |
|---|---|---|---|
| tight | ${pressureCells(0)} | Large work waits for a reservation. |
| full | ${pressureCells(1)} | A connection that holds more than ${size(member.largeAccountBytes)} gets no new call or watch. |
| critical | ${pressureCells(2)} | A connection that holds more than ${size(member.smallAccountBytes)} gets no new call or watch. The largest connections are closed and logged. If clients hold little, writes are refused instead. |

The total use is resident anonymous memory, plus socket buffers with cgroup v2. Other processes and tmpfs files in the container lower its three thresholds. An
embedded member measures the whole program, and counts the data of all its members. The [metrics](metrics.md) \`quorate_client_memory_*\` show what clients hold, and count refusals.

Leave headroom for what a member cannot refuse:

- Bursts of new connections, with their TLS handshakes.
- Leases, users, roles and DNS records can be in memory twice while a member loads a snapshot, or a standby resyncs. A full member may exit then.

A role whose holders take over a quarter of the heap is deleted in several steps. After a failure, delete it again.

## Connections

${limitTable(connections)}

## Extensions and the client

${limitTable(extensions)}`,
);

function pressureCells(level: 0 | 1 | 2): string {
  return `${percent(pressureParts.container[level])} | ${percent(pressureParts.heap[level])}`;
}
