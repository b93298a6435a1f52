/**
 * `--resolver-prefix`: proxies write their addresses into the store, and give clients the list of all of them as the members of the
 * cluster. Keys and values are those of etcd's proxy and of Go's gRPC resolver. A lease removes the key of a proxy that is gone.
 */

import { utf8Bytes, utf8Text } from "../../base/bytes.js";
import type { Logger } from "../../base/logger.js";
import { newMessage } from "../../base/protobuf/new-message.js";
import { setTimeout } from "../../base/timers.js";
import {
  KVDefinition,
  LeaseDefinition,
  LeaseGrantRequest,
  LeaseKeepAliveRequest,
  LeaseRevokeRequest,
  PutRequest,
  RangeRequest,
} from "../../gen/etcdserver.js";
import type { ClusterLink } from "../../net/api/routing/cluster-link.js";
import { ask } from "./ask.js";
import { proxyLimits } from "./limits.js";

const caller = "proxy/register";

interface RegisterOptions {
  /** The key prefix, including the namespace if there is one. */
  readonly prefix: string;
  readonly ttlSeconds: number;
  readonly own: ProxyAddress;
}

export interface ProxyAddress {
  readonly name: string;
  readonly address: string;
}

export class ProxyRegister {
  /** The last lease that was granted. It may have no key yet. */
  private lease = 0n;
  private isEntered = false;
  private stopped = false;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly options: RegisterOptions,
    private readonly deps: { readonly link: ClusterLink; readonly log: Logger },
  ) {}

  /** Registers this proxy, and continues until `stop`. */
  async start(): Promise<void> {
    const { ttlSeconds, own } = this.options;
    let pauseMs = proxyLimits.registerPauseMs;
    try {
      const isKept = this.isEntered && (await this.renew());
      if (!isKept && !this.stopped) await this.enter();
      pauseMs = (ttlSeconds * 1_000) / 3;
    } catch (error) {
      this.deps.log.warn(caller, "failed to register the proxy", { addr: own.address, error });
    }
    if (!this.stopped) this.timer = setTimeout(() => void this.start(), pauseMs);
  }

  /** Removes the address, so that clients no longer get it. Without an answer, it goes with its lease. */
  async stop(): Promise<void> {
    this.stopped = true;
    clearTimeout(this.timer);
    if (this.lease === 0n || this.deps.link.channel === undefined) return;
    const request = newMessage(LeaseRevokeRequest, { ID: this.lease });
    await ask(this.deps.link, [LeaseDefinition, "leaseRevoke"], request).catch(() => {});
  }

  /** The addresses of all proxies. Errors: RpcStatus. */
  async list(): Promise<readonly ProxyAddress[]> {
    const key = utf8Bytes(`${this.options.prefix}/`);
    // "0" follows "/".
    const rangeEnd = utf8Bytes(`${this.options.prefix}0`);
    const request = newMessage(RangeRequest, { key, rangeEnd });
    const { kvs } = await ask(this.deps.link, [KVDefinition, "range"], request);
    return kvs.flatMap(({ value }) => parseEntry(utf8Text(value)) ?? []);
  }

  private async enter(): Promise<void> {
    const { link, log } = this.deps;
    const { prefix, ttlSeconds, own } = this.options;
    const grant = newMessage(LeaseGrantRequest, { TTL: BigInt(ttlSeconds) });
    const { ID: lease } = await ask(link, [LeaseDefinition, "leaseGrant"], grant);
    // `stop` revokes the lease even while the key is on its way, so that the key goes or is refused.
    this.lease = lease;
    this.isEntered = false;
    if (this.stopped) return;
    const put = newMessage(PutRequest, {
      key: utf8Bytes(`${prefix}/${own.address}`),
      value: utf8Bytes(entryOf(own)),
      lease,
    });
    await ask(link, [KVDefinition, "put"], put);
    this.isEntered = true;
    log.info(caller, "registered session with lease", { addr: own.address, "lease-ttl": ttlSeconds });
  }

  /** Returns false if the lease has ended. */
  private async renew(): Promise<boolean> {
    const request = newMessage(LeaseKeepAliveRequest, { ID: this.lease });
    const { TTL: seconds } = await ask(this.deps.link, [LeaseDefinition, "leaseKeepAlive"], request);
    return seconds > 0n;
  }
}

function entryOf({ name, address }: ProxyAddress): string {
  return JSON.stringify({ Op: 0, Addr: address, Metadata: JSON.stringify({ name }) });
}

/** Returns undefined for a value that is no address. */
function parseEntry(text: string): ProxyAddress | undefined {
  try {
    const { Addr: address, Metadata: metadata } = JSON.parse(text);
    if (typeof address !== "string") return undefined;
    const name = typeof metadata === "string" ? JSON.parse(metadata).name : "";
    return { name: typeof name === "string" ? name : "", address };
  } catch {
    return undefined;
  }
}
