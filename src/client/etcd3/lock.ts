/** The lock of npm's `etcd3`. */
import { compare, put } from "../index.js";
import { clientLimits } from "../limits.js";
import { awaitRelease } from "../loss.js";
import type { Text } from "./answers.js";
import { EtcdLeaseInvalidError, EtcdLockFailedError } from "./errors.js";
import type { KeySpace } from "./key-space.js";
import { Lease } from "./lease.js";

/** Old and new programs exclude each other. It does not wait, as `Mutex` in `quorate/recipes` does. */
export class Lock {
  private ttlSeconds = 30;
  private lease: Lease | undefined;
  private released: Lease | undefined;

  constructor(
    private readonly space: KeySpace,
    private readonly key: Text,
  ) {}

  ttl(seconds: number): this {
    if (this.lease !== undefined) throw new Error("Cannot set a lock TTL after acquiring the lock");
    this.ttlSeconds = seconds;
    return this;
  }

  /** Errors: `EtcdLockFailedError` if the lock is taken. */
  async acquire(): Promise<this> {
    await this.take();
    return this;
  }

  private async take(): Promise<Lease> {
    const key = this.space.inStore(this.key);
    const lease = new Lease(this.space, this.ttlSeconds, {});
    this.lease = lease;
    const take = put(key, "", { lease: BigInt(await lease.grant()) });
    try {
      const isFree = compare(key, "create", "=", 0);
      const { succeeded } = await this.space.client.txn().if(isFree).then(take).commit();
      if (!succeeded) throw new EtcdLockFailedError(`Failed to acquire a lock on ${this.key}`);
    } catch (error) {
      await lease.revoke().catch(() => {});
      throw error;
    }
    return lease;
  }

  /** The id of the lease that holds the lock, or null before `acquire`. */
  async leaseId(): Promise<string | null> {
    return (await this.lease?.grant()) ?? null;
  }

  release(): Promise<void> {
    if (this.lease === undefined) throw new Error("Attempted to release a lock which was not acquired");
    this.released = this.lease;
    return this.lease.revoke();
  }

  /** Errors: those of `acquire` and of `work`; `EtcdLeaseInvalidError` if the lock was lost before the work was done. */
  async do<T>(work: () => T | Promise<T>): Promise<T> {
    const lease = await this.take();
    try {
      const result = await work();
      if (lease === this.released || (await this.isHeldBy(lease))) return result;
      throw new EtcdLeaseInvalidError(`The lock on ${this.key} was lost during the work`);
    } finally {
      // Without an answer, the lease expires.
      await awaitRelease(lease.revoke()).catch(() => {});
    }
  }

  /** True if `lease` still holds the lock. If no server answers soon, the lease's renewals decide. */
  private async isHeldBy(lease: Lease): Promise<boolean> {
    if (lease.revoked()) return false;
    const options = { timeoutMs: clientLimits.clientDisposeMsMax };
    const read = await this.space.client.kv.get(this.space.inStore(this.key), options).catch(() => undefined);
    return read === undefined || read.kvs[0]?.lease === BigInt(await lease.grant());
  }
}
