/** Measures one row on a new cluster. */
import { startAll } from "../../../test/support/cleanup.js";
import type { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { Testbed } from "../../cluster/testbed.js";
import { timeRequests } from "../../workloads/timed-requests.js";
import { ofOneMember } from "../../workloads/workload.js";
import type { ClientLibrary } from "./clients.js";
import { type Figures, summarize } from "./figures.js";
import type { Row } from "./rows.js";

export interface Variant {
  /** A minority is degraded: one of three, or two of five. */
  readonly members: number;
  /** TLS for clients and peers, and authentication. */
  readonly secure: boolean;
  /** The clients know only a degraded member. */
  readonly oneEndpoint: boolean;
  /** How long the fault lasts. */
  readonly seconds: number;
}

const user = "load";
const perSecond = 200;
const warmUpMs = 2_000;
const baselineMs = 2_000;
const leaseCount = 6;
const leaseSeconds = 5;

export async function measure(
  binary: ServerBinary,
  row: Row,
  library: ClientLibrary,
  variant: Variant,
): Promise<Figures> {
  await using testbed = await Testbed.start(binary, {
    count: variant.members,
    hasRelays: row.needs === "relays",
    // Tokens live as long as they do by default.
    ...(variant.secure && { tls: "renewable", user: { name: user, tokenSeconds: 300 } }),
  });
  const { cluster } = testbed;
  const leader = await cluster.leader();
  const candidates = [...(row.hits === "leader" ? [leader] : []), ...cluster.others(leader)];
  const degraded = candidates.slice(0, (cluster.count - 1) >> 1);
  const access = variant.oneEndpoint ? ofOneMember(testbed.access, degraded[0]!) : testbed.access;
  await using client = library.open(access);
  const load = (lastsMs: number) =>
    timeRequests(client, { name: user, prefix: `${user}/`, perSecond, lastsMs });
  const { holdLease } = library;
  await using holders =
    holdLease && (await startAll(Array.from({ length: leaseCount }), () => holdLease(access, leaseSeconds)));
  await load(warmUpMs);
  const feltBefore = summarize(await load(baselineMs)).felt;
  const witness = candidates.at(-1)!;
  const termBefore = await termAt(cluster, witness);
  const heals = await Promise.all(degraded.map((at) => row.begin(cluster, at, testbed)));
  try {
    const figures = summarize(await load(1_000 * variant.seconds));
    const leasesLost = holders?.filter(({ lost }) => lost.aborted).length;
    await Promise.all(heals.splice(0).map((heal) => heal()));
    return { ...figures, feltBefore, leasesLost, elections: (await termAt(cluster, witness)) - termBefore };
  } finally {
    await Promise.all(heals.map((heal) => heal()));
  }
}

async function termAt(cluster: ProcessCluster, at: number): Promise<number> {
  await using client = cluster.connectTo(at);
  return Number((await client.maintenance.status({ timeoutMs: 30_000 })).raftTerm);
}
