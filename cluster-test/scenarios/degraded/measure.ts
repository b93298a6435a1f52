/** Measures one row on a new cluster. */
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import type { Access } from "../../cluster/access.js";
import { startBehindRelays } from "../../cluster/relayed-cluster.js";
import { loopback, Victims } from "../../cluster/victims.js";
import type { Links } from "../../faults/network/links.js";
import { Users } from "../../workloads/users.js";
import { ofOneMember } from "../../workloads/workload.js";
import type { ClientLibrary } from "./clients.js";
import { type Figures, summarize } from "./figures.js";
import { runOpenLoop } from "./open-loop.js";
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
  await using cluster = await startCluster(binary, row, variant);
  const { victims } = cluster;
  const leader = await victims.leader();
  const candidates = [...(row.hits === "leader" ? [leader] : []), ...victims.others(leader)];
  const degraded = candidates.slice(0, (victims.count - 1) >> 1);
  const access = variant.oneEndpoint ? ofOneMember(cluster.access, degraded[0]!) : cluster.access;
  await using client = library.open(access);
  const load = (lastsMs: number) =>
    runOpenLoop(client, { name: user, prefix: `${user}/`, perSecond, lastsMs });
  const { holdLease } = library;
  const holders =
    holdLease &&
    (await Promise.all(Array.from({ length: leaseCount }, () => holdLease(access, leaseSeconds))));
  try {
    await load(warmUpMs);
    const feltBefore = summarize(await load(baselineMs)).felt;
    const witness = candidates.at(-1)!;
    const termBefore = await termAt(victims, witness);
    const heals = await Promise.all(degraded.map((at) => row.begin(victims, at, cluster.links)));
    try {
      const figures = summarize(await load(1_000 * variant.seconds));
      const leasesLost = holders?.filter(({ lost }) => lost.aborted).length;
      await Promise.all(heals.splice(0).map((heal) => heal()));
      return { ...figures, feltBefore, leasesLost, elections: (await termAt(victims, witness)) - termBefore };
    } finally {
      await Promise.all(heals.map((heal) => heal()));
    }
  } finally {
    await Promise.all((holders ?? []).map((holder) => holder[Symbol.asyncDispose]()));
  }
}

async function termAt(victims: Victims, at: number): Promise<number> {
  await using client = victims.connectTo(at);
  return Number((await client.maintenance.status({ timeoutMs: 30_000 })).raftTerm);
}

interface Cluster extends AsyncDisposable {
  readonly victims: Victims;
  readonly access: Access;
  readonly links: Links | undefined;
}

async function startCluster(binary: ServerBinary, row: Row, variant: Variant): Promise<Cluster> {
  const users = variant.secure ? await Users.prepare("simple") : undefined;
  let links: Links | undefined;
  let victims: Victims | undefined;
  const dispose = async (): Promise<void> => {
    await victims?.destroy();
    await users?.remove();
  };
  try {
    const options = {
      count: variant.members,
      withTls: variant.secure,
      // Tokens live as long as they do by default.
      extraArgs: users === undefined ? [] : [...users.args, "--auth-token-ttl=300"],
    };
    if (row.needs === "relays") ({ victims, links } = await startBehindRelays(binary, options));
    else victims = await Victims.start(binary, { ...options, ground: loopback });
    await users?.add(victims, [user]);
  } catch (error) {
    await dispose();
    throw error;
  }
  const access = users?.accessOf(user, victims.access) ?? victims.access;
  return { victims, access, links, [Symbol.asyncDispose]: dispose };
}
