/**
 * Bcrypt hashes of passwords. A hash takes 0.1 s of CPU time on purpose, so other threads compute them (hash-queue.ts).
 * Wrong passwords are slowed (wrong-tries.ts).
 */
import { createHash, timingSafeEqual } from "node:crypto";
import { utf8Bytes, utf8Text } from "../../../base/bytes.js";
import { storeError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import type { Clock } from "../../../core/ports/clock.js";
import { type CallContext, RpcStatus, StatusCode } from "../../../http2/rpc.js";
import { hostOf } from "../../../loop/client.js";
import { HashQueue, type HashQueueDeps } from "./hash-queue.js";
import { WrongTries } from "./wrong-tries.js";

type CallOfClient = Pick<CallContext, "cancelled" | "onCancel" | "peer">;

export interface LoginAttempt {
  readonly user: string;
  readonly password: string;
  /** Undefined for an unknown user. */
  readonly hash: string | undefined;
  readonly decoy: string | undefined;
}

interface PasswordsDeps extends HashQueueDeps {
  readonly clock: Clock;
}

export class Passwords {
  private readonly queue: HashQueue;
  private readonly tries: WrongTries;
  private count = 0;

  constructor(
    /** --bcrypt-cost */
    private readonly options: { readonly cost: number },
    deps: PasswordsDeps,
  ) {
    this.queue = new HashQueue(deps);
    this.tries = new WrongTries(deps);
  }

  /**
   * Returns `present` if that is a hash of this password with today's cost, because another one would end the user's streams. Errors:
   * RpcStatus Unknown above 72 bytes, RequestTooManyRequests.
   */
  async hash(password: string, call: CallOfClient, present = ""): Promise<string> {
    if (utf8Bytes(password).length > limits.passwordBytesMax)
      throw new RpcStatus(StatusCode.Unknown, "bcrypt: password length exceeds 72 bytes");
    const address = hostOf(call);
    const { cost } = this.options;
    const hashWith = (salt: string | number): Promise<string> =>
      this.queue.hash(`${this.count++}`, { password, salt, call, address, waitMs: () => 0 });
    const isSame = Number(bcryptHash.exec(present)?.[1]) === cost && (await hashWith(present)) === present;
    return isSame ? present : hashWith(cost);
  }

  /**
   * True if `hash` was made from this password. Without a usable hash it does the same work with `decoy`, the hash of another
   * user: hashes can have another cost than new ones. After wrong passwords for this user from the same address, it waits
   * before the work. Errors: RequestTooManyRequests; Canceled.
   */
  matches(logIn: LoginAttempt, call: CallOfClient): Promise<boolean> {
    // Anybody can send a name and a password of a megabyte. They count in the account of the connection only while the call lasts, so the
    // queue gets short forms, and the caller stops waiting when its client has gone.
    const user = createHash("sha256").update(logIn.user).digest("base64");
    const password = utf8Text(utf8Bytes(logIn.password.slice(0, limits.passwordBytesMax + 1)));
    const checked = this.check({ ...logIn, user, password }, call);
    return new Promise((resolve, reject) => {
      checked.then(resolve, reject);
      call.onCancel(() => reject(storeError("Canceled")));
    });
  }

  private async check({ user, password, hash, decoy }: LoginAttempt, call: CallOfClient): Promise<boolean> {
    const isUsable = (text: string | undefined): text is string =>
      text !== undefined && bcryptHash.test(text);
    const expected = [hash, decoy].find(isUsable) ?? hashOfNobody(this.options.cost);
    const address = hostOf(call);
    const tries = this.tries.of(user, address);
    // Many clients may log in with the same password at once. They share the work. The name of the user is part of the job's
    // name: work that is shared with the decoy's user would show that this one does not exist.
    const made = await this.queue.hash(JSON.stringify([user, expected, password]), {
      password,
      salt: expected,
      call,
      address,
      waitMs: tries.waitMs,
    });
    const isRight = expected === hash && timingSafeEqual(utf8Bytes(made), utf8Bytes(hash));
    tries.add(isRight);
    return isRight;
  }
}

/** Matches a hash with a cost of 4 to 30: one of 31 takes months. A client can set any text as the hash of a user. */
export const bcryptHash = /^\$2[aby]\$(0[4-9]|[12]\d|30)\$[./A-Za-z0-9]{53}$/;

/** A hash that no password has. */
function hashOfNobody(cost: number): string {
  return `$2a$${String(cost).padStart(2, "0")}$${".".repeat(53)}`;
}
