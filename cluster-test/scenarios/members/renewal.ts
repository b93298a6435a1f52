/**
 * The certificates of all members and clients, their authority and the key of the tokens are replaced while nothing else is wrong.
 * No client may notice: no call fails, no put is applied twice, no watch loses an event and no lease ends.
 */

import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { type CleanRestartOptions, restartCleanly } from "../../cluster/clean-restart.js";
import { type LoadReport, OwnClientLoad, type OwnLoadOptions } from "../../workloads/steady-load.js";
import { Users } from "../../workloads/users.js";

export interface RenewalOptions extends CleanRestartOptions, OwnLoadOptions {
  readonly rounds: number;
  /** Limit in ms for the longest put. */
  readonly putMsMax: number;
}

/** Between the steps in which an authority is replaced. Tokens expire meanwhile. */
const stepMs = 1_500;

export async function runRenewal(binary: ServerBinary, options: RenewalOptions): Promise<LoadReport> {
  await using users = await Users.prepare("signed");
  const extraArgs = users.args;
  await using cluster = await ProcessCluster.start(binary, { count: 3, tls: "renewable", extraArgs });
  await users.add(cluster, ["own"]);
  const load = new OwnClientLoad(users.accessOf("own", cluster.access), options);
  try {
    for (let round = 1; round <= options.rounds; round++) {
      options.log(`round ${round}`);
      await renewAll(cluster, users, options);
    }
  } catch (error) {
    await load.end().catch(() => {});
    throw error;
  }
  const report = await load.end();
  const { errors, longestMs } = report;
  if (errors.length > 0) throw new Error(`${errors.length} errors: ${errors.slice(0, 5).join("; ")}`);
  if (longestMs > options.putMsMax) throw new Error(`a put took ${longestMs} ms`);
  return report;
}

async function renewAll(cluster: ProcessCluster, users: Users, options: RenewalOptions): Promise<void> {
  const certificates = cluster.certificates!;
  for (const member of certificates.members) await certificates.renew(member);
  await certificates.verify();
  options.log("all members have new certificates");
  await certificates.replaceAuthority(stepMs);
  await certificates.verify();
  options.log("the old authority is trusted no longer");
  // All connections begin again, with the new certificates, and each member signs with the new key.
  await users.exchangeKey();
  for (const at of cluster.endpoints.keys()) await restartCleanly(cluster, at, options);
}
