/** The lease of npm's `etcd3`. */
import { EventEmitter } from "node:events";
import { GrpcCode, type KeptLease, type LeaseLostError } from "../index.js";
import { type Header, headerOf, type Text } from "./answers.js";
import { PutBuilder } from "./builders.js";
import { isLostLease } from "./errors.js";
import type { KeySpace } from "./key-space.js";

export interface LeaseOptions {
  /** False: the lease ends after its TTL. Default: true. */
  readonly autoKeepAlive?: boolean | undefined;
}

interface Renewal {
  readonly header: Header;
  readonly ID: string;
  readonly TTL: string;
}

type GrantedLease = Pick<KeptLease, "id" | "stop" | "revoke">;

/** A lease that is renewed until `revoke` or `release`. Emits `lost` with the reason if it ends in another way, or cannot be granted. */
export class Lease extends EventEmitter<{ lost: [reason: Error]; keepaliveSucceeded: [renewal: Renewal] }> {
  private readonly granted: Promise<GrantedLease>;
  private hasEnded = false;
  private kept: KeptLease | undefined;

  constructor(
    private readonly space: KeySpace,
    ttlSeconds: number,
    { autoKeepAlive }: LeaseOptions,
  ) {
    super();
    if (!(ttlSeconds >= 1)) {
      throw new RangeError(`The TTL in an etcd lease must be at least 1 second. Got: ${ttlSeconds}`);
    }
    const wholeSeconds = Math.trunc(ttlSeconds);
    this.granted = autoKeepAlive === false ? this.grantOnce(wholeSeconds) : this.keep(wholeSeconds);
    // Whoever uses the lease gets the error too.
    this.granted.catch((error: Error) => this.lose(error));
  }

  /** Resolves with the id. */
  async grant(): Promise<string> {
    return String((await this.granted).id);
  }

  put(key: Text): PutBuilder {
    return new PutBuilder(this.space, (error) => this.lose(error)).key(key).lease(this.idLater());
  }

  /** Ends the lease and deletes its keys. */
  async revoke(): Promise<void> {
    this.hasEnded = true;
    const lease = await this.granted.catch(() => undefined);
    await lease?.revoke();
  }

  /** The lease ends after its TTL. */
  release(): void {
    this.hasEnded = true;
    this.granted.then((lease) => lease.stop()).catch(() => {});
  }

  /** True after its end, also if the program ended it. */
  revoked(): boolean {
    return this.kept?.lost.aborted === true || this.hasEnded;
  }

  /** The put may be awaited later, or never. */
  private idLater(): Promise<string> {
    const id = this.grant();
    id.catch(() => {});
    return id;
  }

  private async keep(ttlSeconds: number): Promise<GrantedLease> {
    const lease = await this.space.client.leases.keep(ttlSeconds, {
      onRenewed: ({ header, ID, TTL }) =>
        this.emit("keepaliveSucceeded", { header: headerOf(header), ID: String(ID), TTL: String(TTL) }),
    });
    this.kept = lease;
    const { lost } = lease;
    lost.addEventListener("abort", () => {
      const reason = lost.reason as LeaseLostError;
      if (reason.code !== GrpcCode.Canceled) this.lose(reason);
    });
    return lease;
  }

  private async grantOnce(ttlSeconds: number): Promise<GrantedLease> {
    const { leases } = this.space.client;
    const { id } = await leases.grant(ttlSeconds);
    const revoke = async (): Promise<void> => {
      await leases.revoke(id).catch((error) => {
        if (!isLostLease(error)) throw error;
      });
    };
    return { id, stop: () => {}, revoke };
  }

  private lose(reason: Error): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.emit("lost", reason);
  }
}
