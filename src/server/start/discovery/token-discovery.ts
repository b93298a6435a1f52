/**
 * The members of a new cluster find each other in another etcd cluster (`--discovery-token`). An operator has put the number
 * of members there. Each member registers itself and waits until there are enough. The keys are etcd's:
 *
 *   /_etcd/registry/<token>/_config/size            "3"
 *   /_etcd/registry/<token>/members/<id in hex>     "m1=http://10.0.0.1:2380"
 *
 * If more members register than the cluster shall have, the first ones form it.
 */
import { backoffMs } from "../../../base/backoff.js";
import type { MemberId } from "../../../base/brand.js";
import type { Logger } from "../../../base/logger.js";
import { pause } from "../../../base/timers.js";
import { formatId } from "../../../member/cluster/ids.js";
import { ConfigError } from "../../flags/config-error.js";
import type { DiscoveryService, StoredPair } from "./discovery-service.js";

interface Registration {
  readonly token: string;
  readonly memberId: MemberId;
  /** "name=url,name=url" */
  readonly urls: string;
}

interface Registry {
  readonly size: number;
  /** The members in the order of registration. */
  readonly members: readonly StoredPair[];
}

/** The pauses between attempts; etcd's. */
const backoff = { firstMs: 2_000, msMax: 256_000 };
/** Pause between two looks for the other members. */
const lookAgainMs = 1_000;

/**
 * Registers this member, and returns the members of the new cluster as "name=url,name=url". Waits for the others, and for the
 * service if it does not answer. Throws ConfigError with etcd's message if the cluster cannot be formed.
 */
export async function joinDiscovery(
  own: Registration,
  service: DiscoveryService,
  log: Logger,
  sleep: (ms: number) => Promise<unknown> = pause,
): Promise<string> {
  const prefix = `/_etcd/registry/${own.token}/`;
  const ownKey = `${prefix}members/${formatId(own.memberId)}`;
  const patiently = retrying(log, sleep);
  const read = async (): Promise<Registry> => {
    const registry = registryOf(prefix, await service.list(prefix));
    const place = registry.members.findIndex(({ key }) => key === ownKey);
    const isFull = place < 0 ? registry.members.length >= registry.size : place >= registry.size;
    if (isFull) throw refusal("cluster is full");
    return registry;
  };
  await patiently(read);
  await patiently(() => service.put(ownKey, own.urls));
  let registry = await patiently(read);
  for (let known = 0; registry.members.length < registry.size; registry = await patiently(read)) {
    const { size, members } = registry;
    if (members.length !== known) {
      log.info(caller, "waiting for peers from discovery service", {
        "cluster-size": size,
        "found-peers": members.length,
      });
    }
    known = members.length;
    await sleep(lookAgainMs);
  }
  const cluster = registry.members.slice(0, registry.size).map(({ value }) => value.trim());
  log.info(caller, "discovery joined cluster successfully", { cluster: cluster.join(",") });
  return cluster.join(",");
}

/** Throws ConfigError. */
function registryOf(prefix: string, pairs: readonly StoredPair[]): Registry {
  const size = pairs.find(({ key }) => key === `${prefix}_config/size`)?.value;
  if (size === undefined) throw refusal("size key not found");
  if (!/^\+?0*[1-9]\d*$/.test(size)) throw refusal("size key is bad");
  const members = pairs
    .filter(({ key, value }) => key.startsWith(`${prefix}members/`) && value.includes("="))
    .sort((a, b) => Number(a.createRevision - b.createRevision));
  return { size: Number(size), members };
}

function refusal(reason: string): ConfigError {
  return new ConfigError(`failed to join discovery cluster (discovery: ${reason})`);
}

/** Returns a function that repeats an attempt until the service answers it. */
function retrying(log: Logger, sleep: (ms: number) => Promise<unknown>) {
  return async <Result>(attempt: () => Promise<Result>): Promise<Result> => {
    for (let retry = 0; ; retry++) {
      try {
        return await attempt();
      } catch (error) {
        if (error instanceof ConfigError) throw error;
        const delayMs = backoffMs(backoff, retry);
        log.warn(caller, "retry connecting to discovery service", {
          error: (error as Error).message,
          "backoff-ms": delayMs,
        });
        await sleep(delayMs);
      }
    }
  };
}

const caller = "server/bootstrap";
