/**
 * The Lock and Election services, in which the server itself manages locks and elections (etcd's v3lock and
 * v3election).
 */
import { ElectionDefinition, type LeaderKey } from "../../gen/election.js";
import { LockDefinition } from "../../gen/lock.js";
import { type BytesLike, type IntegerLike, toBytes } from "../bytes.js";
import type { ClientMethod, Connection } from "../connection/connection.js";
import type { CallOptions } from "../options.js";
import type {
  CampaignResponse,
  LeaderResponse,
  LockResponse,
  ProclaimResponse,
  ResignResponse,
  UnlockResponse,
} from "../responses.js";
import { serviceMethod } from "./service-method.js";

const lockMethod = waiting(serviceMethod(LockDefinition, "lock", "write"));
const unlockMethod = serviceMethod(LockDefinition, "unlock", "write");

const campaignMethod = waiting(serviceMethod(ElectionDefinition, "campaign", "write"));
const proclaimMethod = serviceMethod(ElectionDefinition, "proclaim", "write");
const leaderMethod = serviceMethod(ElectionDefinition, "leader", "read");
const observeMethod = waiting(serviceMethod(ElectionDefinition, "observe", "read"));
const resignMethod = serviceMethod(ElectionDefinition, "resign", "write");

function waiting<Request, Response>(
  method: ClientMethod<Request, Response>,
): ClientMethod<Request, Response> {
  return { ...method, waits: true };
}

/** Removes the default deadline, because these calls wait for other sessions. */
function withoutDeadline(options: CallOptions): CallOptions {
  return { ...options, timeoutMs: options.timeoutMs ?? Number.POSITIVE_INFINITY };
}

/** The server's lock service. Available as `client.lockService`. */
export class LockService {
  constructor(private readonly connection: Connection) {}

  /**
   * Waits until the lease holds the lock `name`. There is no default deadline. The lock ends with the lease.
   *
   * The `key` in the response exists while the lock is held. Compare its create revision in each transaction
   * that requires the lock.
   */
  lock(name: BytesLike, lease: IntegerLike, options: CallOptions = {}): Promise<LockResponse> {
    const request = { name: toBytes(name), lease: BigInt(lease) };
    return this.connection.unary(lockMethod, request, withoutDeadline(options));
  }

  /** Releases a lock. `key` is the key from the response of `lock`. */
  unlock(key: BytesLike, options: CallOptions = {}): Promise<UnlockResponse> {
    return this.connection.unary(unlockMethod, { key: toBytes(key) }, options);
  }
}

/** The server's election service. Available as `client.electionService`. */
export class ElectionService {
  constructor(private readonly connection: Connection) {}

  /**
   * Waits until the lease wins the election `name`, and publishes `value`. There is no default deadline. Pass
   * `leader` of the response to `proclaim` and `resign`.
   */
  campaign(
    name: BytesLike,
    lease: IntegerLike,
    value: BytesLike,
    options: CallOptions = {},
  ): Promise<CampaignResponse> {
    const request = { name: toBytes(name), lease: BigInt(lease), value: toBytes(value) };
    return this.connection.unary(campaignMethod, request, withoutDeadline(options));
  }

  /** Changes the value of the leader. Errors: "election: not leader". */
  proclaim(leader: LeaderKey, value: BytesLike, options: CallOptions = {}): Promise<ProclaimResponse> {
    return this.connection.unary(proclaimMethod, { leader, value: toBytes(value) }, options);
  }

  /** Returns the current leader and its value. Errors: "election: no leader". */
  leader(name: BytesLike, options: CallOptions = {}): Promise<LeaderResponse> {
    return this.connection.unary(leaderMethod, { name: toBytes(name) }, options);
  }

  /** Yields the current leader, then each change of the leader or its value. */
  observe(name: BytesLike, options: CallOptions = {}): AsyncIterable<LeaderResponse> {
    return this.connection.serverStream(observeMethod, { name: toBytes(name) }, options);
  }

  /** Gives up the leadership. */
  resign(leader: LeaderKey, options: CallOptions = {}): Promise<ResignResponse> {
    return this.connection.unary(resignMethod, { leader }, options);
  }
}
