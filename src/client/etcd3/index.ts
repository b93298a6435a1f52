/**
 * The most used calls of npm's `etcd3`, for programs that move from it: with its names, types and defaults. They run on the client of
 * this package, which is there as `client`, so that a program can move call by call. docs/develop/from-etcd3.md has a table of both.
 */
// The declarations use types of Node.js. TypeScript 7 loads them only where a project or a declaration asks for them.
/// <reference types="node" preserve="true" />

import { connect } from "../index.js";
import type { Text } from "./answers.js";
import { DeleteBuilder, MultiRangeBuilder, PutBuilder, SingleRangeBuilder } from "./builders.js";
import { KeySpace } from "./key-space.js";
import { Lease, type LeaseOptions } from "./lease.js";
import { Lock } from "./lock.js";
import { WatchBuilder } from "./watch.js";

export type { KeyValue } from "./answers.js";
export { DeleteBuilder, MultiRangeBuilder, PutBuilder, SingleRangeBuilder } from "./builders.js";
export * from "./errors.js";
export { Lease, type LeaseOptions } from "./lease.js";
export { Lock } from "./lock.js";
export { type Rangable, Range } from "./range.js";
export { WatchBuilder, Watcher } from "./watch.js";

/** The calls for the keys below a prefix, which the caller does not see. */
export class Namespace extends KeySpace {
  get(key: Text): SingleRangeBuilder {
    return new SingleRangeBuilder(this).key(key);
  }

  getAll(): MultiRangeBuilder {
    return new MultiRangeBuilder(this).all();
  }

  put(key: Text): PutBuilder {
    return new PutBuilder(this).key(key);
  }

  delete(): DeleteBuilder {
    return new DeleteBuilder(this);
  }

  watch(): WatchBuilder {
    return new WatchBuilder(this);
  }

  /** Errors: `RangeError` for less than a second. */
  lease(ttlSeconds: number, options: LeaseOptions = {}): Lease {
    return new Lease(this, ttlSeconds, options);
  }

  lock(key: Text): Lock {
    return new Lock(this, key);
  }

  namespace(prefix: Text): Namespace {
    return new Namespace(this.client, this.inStore(prefix));
  }
}

export interface IOptions {
  /** Default: 127.0.0.1:2379. */
  readonly hosts?: string | readonly string[];
  readonly credentials?: Partial<Record<"rootCertificate" | "privateKey" | "certChain", Buffer>>;
  readonly auth?: { readonly username: string; readonly password: string };
  /** ms */
  readonly dialTimeout?: number;
}

export class Etcd3 extends Namespace {
  constructor({ hosts = "127.0.0.1:2379", credentials, auth, dialTimeout }: IOptions = {}) {
    const { rootCertificate: caPem, privateKey: keyPem, certChain: certPem } = credentials ?? {};
    const client = connect({
      endpoints: typeof hosts === "string" ? [hosts] : hosts,
      // As in the package etcd3.
      learnEndpoints: false,
      tls: credentials && { caPem, keyPem, certPem },
      auth: auth && { user: auth.username, password: auth.password },
      timeouts: { dialMs: dialTimeout },
    });
    super(client, "");
  }

  close(): void {
    void this.client.close();
  }
}
