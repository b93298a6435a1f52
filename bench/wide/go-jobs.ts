/** The jobs of etcd's Go client, which most programs use, and those that an operator does to a member. */
import { join } from "node:path";
import { freePorts } from "../../test/support/network/ports.js";
import { TestProcess } from "../../test/support/processes/child-process.js";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import { measureRestart, residentMb } from "../harness/servers.js";
import { type Job, on, onBothStores, type Run, storePrefix } from "./job.js";
import { go, goArguments, timeGo } from "./programs.js";

const stored = (job: string) => go(job, { prefix: storePrefix });
const restart = ({ cluster, bench }: Run) => measureRestart(cluster, bench.generator);

async function bareHandshakes(run: Run): Promise<number> {
  const { ca, server } = run.cluster.processes.tls!;
  const [port] = await freePorts(1);
  const program = join(repositoryRoot, "bench/floor/handshakes.ts");
  await using bare = new TestProcess("node", [program, String(port), ca, server.cert, server.key]);
  await bare.stdout.waitFor("a start", (line) => line === "ready");
  return await timeGo(run, goArguments(run, "handshake", { endpoints: `127.0.0.1:${port}` }), bare.pid);
}

const oneMember: readonly Job[] = [
  on("one", "go-put", "{count} puts of {bytes} B, one client", go("put"), { count: 800 }),
  on("one", "go-put-many", "{count} puts of {bytes} B, {clients} clients", go("put"), {
    count: 6_000,
    clients: 100,
  }),
  on("one", "go-put-large", "{count} puts of {bytes} B, {clients} clients", go("put"), {
    count: 200,
    clients: 8,
    bytes: 100_000,
  }),
  on("one", "go-get", "{count} gets, one client", stored("get"), { count: 1_500 }),
  on("one", "go-get-many", "{count} gets, {clients} clients", stored("get"), { count: 8_000, clients: 100 }),
  on("one", "go-delete", "{count} deletes, one client", go("delete"), { count: 600 }),
  on("one", "go-delete-prefix", "delete of {keys} keys", go("delete-prefix"), { keys: 10_000 }),
  on(
    "one",
    "go-compare-and-put",
    "{count} compare-and-puts of {bytes} B, {clients} clients",
    go("compare-and-put"),
    { count: 2_000, clients: 20, bytes: 5_000 },
  ),
  on("one", "go-txn", "{count} transactions of {keys} puts", go("txn"), { count: 80, keys: 100 }),
  on("one", "go-stm", "{count} STM transactions on {keys} keys, {clients} clients", go("stm"), {
    count: 600,
    keys: 100,
    clients: 8,
  }),
  on("one", "go-watch", "{count} puts, each until its event", go("watch"), { count: 500 }),
  on("one", "go-watch-fan-out", "{count} puts, each until {watches} watches have it", go("watch"), {
    count: 20,
    watches: 1_000,
  }),
  on("one", "go-lease", "{count} grants, puts and revocations, {clients} clients", go("lease"), {
    count: 800,
    clients: 10,
  }),
  on("one", "go-keep-alive", "{count} keep-alives of {clients} leases", go("keep-alive"), {
    count: 4_000,
    clients: 100,
  }),
  on("one", "go-revoke", "revocation of a lease with {keys} keys", go("revoke"), { keys: 5_000 }),
  on("one", "go-lock", "{count} locks with a fenced put, one client", go("lock"), { count: 250 }),
  on("one", "go-elect", "{count} terms of an election, {clients} candidates", go("elect"), {
    count: 200,
    clients: 5,
  }),
  {
    ...on("one", "go-replay-txns", "replay of {keys} events of transactions", go("replay-txns"), {
      keys: 60_000,
    }),
    figure: "cpu",
  },
  on("auth", "go-login", "{count} logins, {clients} clients", go("login"), { count: 8, clients: 4 }),
  on("auth", "go-put-token", "{count} puts, {clients} clients", go("put"), { count: 3_000, clients: 20 }),
  {
    ...on("tls", "go-handshake", "{count} handshakes", go("handshake"), { count: 200 }),
    figure: "cpu",
    floor: bareHandshakes,
  },
  on("tls", "go-connect", "{count} gets, each on a new connection", go("connect"), { count: 100 }),
];

const threeMembers: readonly Job[] = [
  on("three", "go-put-3m", "{count} puts of {bytes} B, one client", go("put"), { count: 600 }),
  on("three", "go-get-3m", "{count} gets, one client", stored("get"), { count: 800 }),
  on("three", "go-txn-3m", "{count} transactions of {keys} puts", go("txn"), { count: 60, keys: 100 }),
  on("three", "go-stm-3m", "{count} STM transactions on {keys} keys, {clients} clients", go("stm"), {
    count: 400,
    keys: 100,
    clients: 8,
  }),
  {
    ...on("three", "go-lock-3m", "{count} locks with a fenced put, {clients} contenders", go("lock"), {
      count: 120,
      clients: 8,
    }),
    figure: "cpu",
  },
  on("three", "go-watch-3m", "{count} puts, each until its event at a follower", go("watch"), { count: 300 }),
  on("three", "go-lease-3m", "{count} grants, puts and revocations, {clients} clients", go("lease"), {
    count: 500,
    clients: 30,
  }),
  {
    ...on("three", "go-put-many-3m", "{count} puts of {bytes} B, {clients} clients", go("put"), {
      count: 8_000,
      clients: 100,
    }),
    hasRate: true,
  },
  {
    ...on("three", "go-get-many-3m", "{count} gets, {clients} clients", stored("get"), {
      count: 12_000,
      clients: 100,
    }),
    hasRate: true,
  },
];

const storeReads: readonly Job[] = [
  {
    ...on("large", "memory-large", "memory after the puts of {keys} keys of {bytes} B", async ({ cluster }) =>
      residentMb(cluster),
    ),
    figure: "memory",
    isOnce: true,
  },
  {
    ...on("large", "go-first-list", "the first list of {keys} keys of {bytes} B", stored("list")),
    figure: "cpu",
    isOnce: true,
  },
  ...onBothStores({ id: "go-list", title: "list of {keys} keys of {bytes} B", run: stored("list") }, 60),
  ...onBothStores({ id: "go-pages", title: "list of {keys} keys in pages of 500", run: stored("pages") }, 60),
  ...onBothStores(
    { id: "go-keys-only", title: "list of {keys} keys without values", run: stored("keys-only") },
    80,
  ),
  ...onBothStores({ id: "go-count", title: "count of {keys} keys", run: stored("count") }, 500),
  on("small", "go-replay-small", "{count} × replay of {keys} events", stored("replay"), { count: 4 }),
  {
    ...on("large", "go-replay-large", "replay of {keys} events", stored("replay"), { keys: 60_000 }),
    figure: "cpu",
  },
];

/** These come after all other jobs on the stores, because they change the history or the process. */
export const upkeepJobs: readonly Job[] = [
  ...onBothStores({ id: "go-hash", title: "hash of {keys} keys", run: go("hash") }, 100),
  on("small", "member-restart-small", "restart until the first read, {keys} keys", restart),
  on("large", "member-restart-large", "restart until the first read, {keys} keys of {bytes} B", restart),
  on("small", "go-compact-small", "compaction of {keys} old values", go("compact")),
  on("large", "go-compact-large", "compaction of {keys} old values in a large store", go("compact"), {
    keys: 10_000,
  }),
  { ...on("large", "go-defragment", "defragmentation of {keys} keys", stored("defragment")), isOnce: true },
];

export const goJobs: readonly Job[] = [...oneMember, ...threeMembers, ...storeReads];
