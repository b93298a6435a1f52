/**
 * Greedy clients send requests at their limits to members in containers of 256 MiB: every method of the schema, in bursts, often
 * without reading the answers, and then JSON, WebSockets, the metrics and DNS (floods.ts). The members must survive, serve a modest
 * client meanwhile, free the memory afterwards, and start again.
 *
 * Authentication is on. An administrator may stop a cluster on purpose, so the greedy clients are administrators only for the calls
 * that fill memory.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { DescMethod } from "@bufbuild/protobuf";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { type Random, seededRandom } from "../../../src/base/prng.js";
import * as pb from "../../../src/gen/etcdserver.js";
import { LostStatus } from "../../../src/http2/client/client-call.js";
import { RpcStatus, StatusCode } from "../../../src/http2/rpc.js";
import { passingShortage } from "../../../src/memory/data-limit.js";
import { until } from "../../../test/support/clients/raw-client.js";
import { freePorts } from "../../../test/support/network/ports.js";
import { patienceMs } from "../../../test/support/patience.js";
import { retried } from "../../../test/support/polling.js";
import type { RunningMember } from "../../../test/support/processes/cluster.js";
import { MemoryGroup } from "../../../test/support/processes/memory-group.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { schema } from "../../../test/support/schema.js";
import { pick } from "../effects/draw.js";
import type { Scenario } from "../scenario.js";
import { type Burst, Crowd } from "./crowd.js";
import { greedyKeys, largeKey, RequestShape, smallKey } from "./draw.js";
import { dnsPrefix, floods } from "./floods.js";
import { addUsers, beModest, deleteGreedyNames, isLoggedOut, User } from "./users.js";

export type Container = Pick<MemoryGroup, "prefix">;

/** Needs no rights. The member assumes a container that fits the heap, but nothing kills it beyond that. */
export function smallHeap(heapMib: number): Container {
  return { prefix: ["env", `NODE_OPTIONS=--max-old-space-size=${heapMib}`] };
}

export interface GreedyOptions {
  readonly seed: number;
  /** One for each member. */
  readonly containers: readonly Container[];
  readonly smallKeys: number;
  readonly largeKeys: number;
  /** Bursts for each method. Those that work with keys get `keyBursts`. */
  readonly bursts: number;
  readonly keyBursts: number;
  /** Calls of the largest burst of a method that does not work with keys. */
  readonly callsMax: number;
  /** Bytes of all requests of a burst, and the time after which the next one begins. */
  readonly burstBytes: number;
  readonly burstMs: number;
  readonly log: (line: string) => void;
}

export interface GreedyReport {
  readonly methods: number;
  readonly bursts: number;
  /** Calls of the greedy clients that succeeded. */
  readonly served: number;
  readonly refusals: number;
  readonly evictions: number;
  readonly modestMsMax: number;
}

const methods = [...schema].flatMap((type) => (type.kind === "service" ? type.methods : []));
const needsAdministrator = /^(User|Role|Hash|Snapshot)/;
const worksWithKeys = /\.(KV|Watch)$/;

const keyCallsMax = 3_000;
const attemptsMax = 10;
/** Invalid requests are refused sooner. */
const probeMs = 200;
/** The transactions of a burst take about so long together: enough that a member that lags begins to forward calls. */
const backlogMsMax = 30_000;

export const greedy: Scenario = {
  name: "greedy",
  about:
    "clients send every method at its limits to members in a cgroup of 256 MiB: they survive and serve a modest client",
  run: async ({ binary, log, rounds = 3, members = 3, seed = 1 + Math.floor(Math.random() * 1e6) }) => {
    log(`seed ${seed}`);
    const data = { smallKeys: 40_000, largeKeys: 64 };
    const sizes = { bursts: rounds, keyBursts: 10 * rounds, burstBytes: 96 * 2 ** 20, burstMs: 1_000 };
    const groups = await Promise.all(Array.from({ length: members }, () => MemoryGroup.create(256)));
    await using cleanup = new AsyncDisposableStack();
    const containers = groups.map((group) => {
      if ("missing" in group) {
        log(`only the heap is limited: ${group.missing}`);
        return smallHeap(153);
      }
      return cleanup.use(group);
    });
    return await runGreedy(binary, { ...data, ...sizes, callsMax: keyCallsMax, seed, containers, log });
  },
};

export async function runGreedy(binary: ServerBinary, options: GreedyOptions): Promise<GreedyReport> {
  const { containers } = options;
  const flags = ["--bcrypt-cost=4", "--auth-token-ttl=86400"];
  // A single member needs no election, and its requests may take twice this time: enough on a starved machine.
  if (containers.length === 1) flags.push("--election-timeout=50000");
  const dnsPorts = await freePorts(containers.length);
  await using cluster = await ProcessCluster.launch(binary, {
    count: containers.length,
    extraArgs: flags,
    environment: ({ members }) => ({
      command: (member, path, args) => {
        const at = members.indexOf(member);
        return [...containers[at]!.prefix, path, ...args, `--dns-listen=127.0.0.1:${dnsPorts[at]}`];
      },
    }),
  });
  try {
    await cluster.allHealthy();
    const { members } = cluster;
    // Without a quorum, a client would wait forever.
    const report = await Promise.race([load(members[0]!, dnsPorts[0]!, options), ...members.map(failOnExit)]);
    await cluster.allHealthy();
    await cluster.killAll();
    await cluster.restartAll();
    return report;
  } catch (cause) {
    const logs = cluster.members.map(
      ({ plan, process }) =>
        `${plan.name}:\n${process.stderr.tail(process.running ? 5 : 30).replace(/(.{300}).+/g, "$1…")}`,
    );
    throw new Error(`seed ${options.seed} failed\n${logs.join("\n")}`, { cause });
  }
}

async function failOnExit({ plan, process }: RunningMember): Promise<never> {
  throw new Error(`${plan.name} ended: ${JSON.stringify(await process.exited)}`);
}

async function load(member: RunningMember, dnsPort: number, options: GreedyOptions): Promise<GreedyReport> {
  await addUsers(member.endpoint);
  const served = await overload(member, options);
  // A connection that is opened while memory is critical may be closed, also that of the modest client.
  await freed(member);
  await flood(member, dnsPort, options);
  return { ...served, ...(await freed(member)) };
}

async function overload(
  member: RunningMember,
  options: GreedyOptions,
): Promise<Omit<GreedyReport, "refusals" | "evictions">> {
  const random = seededRandom(options.seed);
  using root = await User.connect(member.endpoint, "root");
  using greedyUser = await User.connect(member.endpoint, "greedy");
  using modest = await User.connect(member.endpoint, "modest");
  const order = shuffled(
    random,
    methods.flatMap((method) =>
      Array<DescMethod>(worksWithKeys.test(method.parent.typeName) ? options.keyBursts : options.bursts).fill(
        method,
      ),
    ),
  );
  const crowds: Crowd[] = [];
  let served = 0;
  let modestMsMax = 0;
  try {
    for (const method of order) {
      if (await needsRefill(root, options)) {
        for (const crowd of crowds.splice(0)) crowd.close();
        await withRoom(member, () => repeated(isOverload, () => refill(root, options)));
      }
      const { token } = needsAdministrator.test(method.name) ? root : greedyUser;
      // How much a burst draws depends on the member's answers. That must not change the later ones.
      const own = seededRandom(random.below(2 ** 31));
      const burst = await legalBurst(member, () => drawBurst(own, method, token, options));
      const crowd = new Crowd(member.url(""), burst);
      // The burst before this one still holds its memory.
      if (crowds.push(crowd) > 2) crowds.shift()!.close();
      await Promise.race([crowd.ended, sleep(options.burstMs)]);
      const { connections, calls, requests, reads } = burst;
      const statuses = Object.fromEntries(crowd.statuses);
      options.log(`${method.name} ${JSON.stringify({ connections, calls, requests, reads, statuses })}`);
      const startedMs = performance.now();
      await withRoom(member, () => serveModest(modest, greedyUser));
      modestMsMax = Math.max(modestMsMax, Math.round(performance.now() - startedMs));
      served += crowd.statuses.get("0") ?? 0;
    }
  } finally {
    for (const crowd of crowds) crowd.close();
  }
  return { methods: methods.length, bursts: order.length, served, modestMsMax };
}

async function flood(member: RunningMember, dnsPort: number, options: GreedyOptions): Promise<void> {
  const random = seededRandom(options.seed);
  using root = await User.connect(member.endpoint, "root");
  using greedyUser = await User.connect(member.endpoint, "greedy");
  using modest = await User.connect(member.endpoint, "modest");
  const target = {
    clientPort: member.plan.clientPort,
    dnsPort,
    bytes: options.burstBytes,
    random,
  };
  const ends: (() => void)[] = [];
  try {
    if (await needsRefill(root, options))
      await withRoom(member, () => repeated(isOverload, () => refill(root, options)));
    await withRoom(member, () => addRecords(root, options.smallKeys / 4));
    const rounds = Array.from({ length: options.bursts }, () => Object.entries(floods));
    for (const [name, begin] of shuffled(random, rounds.flat())) {
      options.log(name);
      if (ends.push(begin({ ...target, token: greedyUser.token })) > 2) ends.shift()!();
      await sleep(options.burstMs);
      await withRoom(member, () => serveModest(modest, greedyUser));
    }
  } finally {
    for (const end of ends) end();
  }
}

/** A thousand fill the longest answer over TCP. With ten thousand, what one answer needs outlives the young generation. */
async function addRecords(root: User, count: number): Promise<void> {
  for (let first = 0; first < count; first += 125) {
    const puts = Array.from({ length: 125 }, (_, at) => ({
      key: utf8Bytes(`${dnsPrefix}${first + at}`),
      value: utf8Bytes(`{"host":"10.0.0.1","port":${1 + first + at}}`),
    }));
    await root.putAll(puts);
  }
}

/**
 * A drawn request may contradict itself, as a put with a value and `ignore_value`. So one is tried first, a few times. The CPU time of a
 * transaction has no limit, as in etcd, so the time of that one decides how many follow.
 */
async function legalBurst(member: RunningMember, draw: () => Burst): Promise<Burst> {
  for (let attempt = 1; ; attempt++) {
    const burst = draw();
    if (!worksWithKeys.test(burst.method.parent.typeName)) return burst;
    const isTxn = burst.method.name === "Txn";
    const startedMs = performance.now();
    const probe = new Crowd(member.url(""), { ...burst, connections: 1, calls: 1, requests: 1, reads: true });
    await (isTxn ? probe.ended : Promise.race([probe.ended, sleep(probeMs)]));
    probe.close();
    const fitting = isTxn ? Math.ceil(backlogMsMax / (performance.now() - startedMs)) : burst.calls;
    const isLegal =
      probe.statuses.size === 0 ||
      [StatusCode.Ok, StatusCode.Unavailable].some((code) => probe.statuses.has(String(code)));
    if (isLegal || attempt === attemptsMax) return { ...burst, calls: Math.min(burst.calls, fitting) };
  }
}

function drawBurst(
  random: Random,
  method: DescMethod,
  token: string,
  { burstBytes, callsMax }: GreedyOptions,
): Burst {
  const shape = new RequestShape(method.input, random);
  const fitting = Math.ceil(burstBytes / (shape.next().length + 1));
  const many = worksWithKeys.test(method.parent.typeName) ? keyCallsMax : callsMax;
  const calls = Math.min(pick(random, [8, 200, many]), fitting);
  const requests =
    method.methodKind === "bidi_streaming" ? Math.floor(Math.min(fitting, 150_000) / calls) : 1;
  const connections = Math.min(calls, pick(random, [1, 8, 64]));
  return {
    method,
    token,
    connections,
    calls,
    requests,
    reads: random.below(2) === 0,
    next: () => shape.next(),
  };
}

/** If the modest client had to log in again, so must the greedy one: its calls would all be refused at once. */
async function serveModest(modest: User, greedyUser: User): Promise<void> {
  const { token } = modest;
  const isPassing = (error: unknown): boolean => isTimeout(error) || isBacklog(error) || isLoggedOut(error);
  await repeated(isPassing, () => beModest(modest));
  if (modest.token !== token) await repeated(isOverload, () => greedyUser.logIn());
}

/** The greedy users and roles stay until they leave no room for other data. Any other shortage of that kind is a failure. */
async function withRoom(member: RunningMember, work: () => Promise<unknown>): Promise<void> {
  const isFull = (error: unknown): boolean =>
    error instanceof RpcStatus && error.message.includes("space exceeded");
  try {
    await work();
  } catch (error) {
    if (!isFull(error) || !(await freeGreedyNames(member))) throw error;
    await repeated(isFull, work);
  }
}

/** Returns false if there are none. A name may have a megabyte, and a connection that holds one is closed while memory is critical. */
async function freeGreedyNames(member: RunningMember): Promise<boolean> {
  let hasAny = false;
  const isClosed = (error: unknown): boolean => error instanceof LostStatus;
  await repeated(isClosed, async () => {
    using root = await User.connect(member.endpoint, "root");
    await deleteGreedyNames(root, () => (hasAny = true));
  });
  return hasAny;
}

/** Entries are applied in the order of the log, so a write can time out behind long transactions. */
function isTimeout(error: unknown): boolean {
  return error instanceof RpcStatus && error.message.includes("request timed out");
}

/** For the same reason, the transactions that wait can fill the container for a while. */
function isBacklog(error: unknown): boolean {
  return error instanceof RpcStatus && error.message.includes(passingShortage);
}

function isOverload(error: unknown): boolean {
  return isTimeout(error) || (error instanceof RpcStatus && error.message.includes("memory of this member"));
}

/** Repeats `work` after the errors that `isPassing` accepts, for a limited time. */
function repeated(isPassing: (error: unknown) => boolean, work: () => Promise<unknown>): Promise<unknown> {
  return retried(work, { timeoutMs: patienceMs, pauseMs: 20 }, isPassing);
}

async function needsRefill(root: User, { smallKeys, largeKeys }: GreedyOptions): Promise<boolean> {
  const all = { key: utf8Bytes(greedyKeys.key), rangeEnd: utf8Bytes(greedyKeys.rangeEnd), countOnly: true };
  return (await root.call(pb.KVDefinition, "range", all)).count < smallKeys + largeKeys / 2;
}

/** Puts the keys back after a burst has deleted them, and compacts the history. */
async function refill(root: User, { smallKeys, largeKeys }: GreedyOptions): Promise<void> {
  const value = Buffer.alloc(1_000_000, "v");
  let revision = 0n;
  for (let number = 0; number < largeKeys; number++)
    await root.call(pb.KVDefinition, "put", { key: utf8Bytes(largeKey(number)), value });
  for (let first = 0; first < smallKeys; first += 125) {
    const keys = Array.from({ length: 125 }, (_, at) => utf8Bytes(smallKey(first + at)));
    revision = (await root.putAll(keys.map((key) => ({ key, value: utf8Bytes("v") })))).header!.revision;
  }
  await root.call(pb.KVDefinition, "compact", { revision });
}

/** Waits until nothing is counted but leases, users, and the request for the metrics. */
async function freed(member: RunningMember): Promise<Pick<GreedyReport, "refusals" | "evictions">> {
  let metrics = "";
  const read = (name: string): number =>
    Number(metrics.split(`\nquorate_client_memory_${name} `)[1]?.split("\n")[0]);
  const used = (use: string): number => read(`used_bytes{use="${use}"}`);
  await until(async () => {
    metrics = (await member.get("/metrics")).body;
    return used("answers") + used("sorts") + used("watches") === 0 && used("requests") < 100_000;
  }).catch(() => {
    throw new Error(`memory stays counted: ${metrics.match(/^quorate_client_memory_used.*/gm)}`);
  });
  return { refusals: read("refusals_total"), evictions: read("evictions_total") };
}

function shuffled<Item>(random: Random, items: readonly Item[]): readonly Item[] {
  const ranked = items.map((item) => ({ item, rank: random.fraction() }));
  return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item);
}
