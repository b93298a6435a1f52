/** The lock of npm's `etcd3`. */
import { compare, put } from "../index.js";
import type { Text } from "./answers.js";
import { EtcdLockFailedError } from "./errors.js";
import type { KeySpace } from "./key-space.js";
import { Lease } from "./lease.js";

/** Old and new programs exclude each other. It does not wait, as `Mutex` in `quorate/recipes` does. */
export class Lock {
  private ttlSeconds = 30;
  private lease: Lease | undefined;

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
    return this;
  }

  /** The id of the lease that holds the lock, or null before `acquire`. */
  async leaseId(): Promise<string | null> {
    return (await this.lease?.grant()) ?? null;
  }

  release(): Promise<void> {
    if (this.lease === undefined) throw new Error("Attempted to release a lock which was not acquired");
    return this.lease.revoke();
  }

  async do<T>(work: () => T | Promise<T>): Promise<T> {
    await this.acquire();
    return Promise.resolve()
      .then(work)
      .finally(() => this.release());
  }
}
