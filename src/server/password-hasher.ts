/** Hashes passwords in the thread pool of Node.js. A thread of our own would need more CPU time to start than to hash. */
import { createRequire } from "node:module";
import { availableParallelism } from "node:os";
import { poolThreads } from "../base/async/thread-pool.js";
import type { PasswordHasher } from "../net/api/auth/hash-queue.js";

const cores = availableParallelism();
/** The text of a hash begins with the version, the cost and the salt: `$2a$10$` and 22 characters. */
const saltLength = 29;
/** The default of --bcrypt-cost. */
const costOfEtcd = 10;

let loaded: typeof import("bcrypt") | undefined;

/** Throws if the package is missing. A member without users works without it. */
export function loadBcrypt(): typeof import("bcrypt") {
  loaded ??= createRequire(import.meta.filename)("bcrypt") as typeof import("bcrypt");
  return loaded;
}

export const passwordHasher: PasswordHasher = {
  // One core is left for requests, and half of the pool for the disk.
  get threads() {
    return Math.max(1, Math.min(cores - 1, Math.floor(poolThreads() / 2)));
  },

  /** The hashes are the same as etcd's. */
  async hash(password: string, salt: string | number): Promise<string> {
    const bcrypt = loadBcrypt();
    // etcd writes the version "2a". The newer "2b" means the same for passwords of this length.
    if (typeof salt === "number") return bcrypt.hash(password, bcrypt.genSaltSync(salt, "a"));
    // Other programs also write "2y", which the package does not know.
    const made = await bcrypt.hash(password, salt.slice(0, saltLength).replace(/^\$2./, "$2b"));
    return salt.slice(0, saltLength) + made.slice(saltLength);
  },
};

/** Holds up the member for about 50 ms. */
export function hashAtOnce(password: string): string {
  const bcrypt = loadBcrypt();
  return bcrypt.hashSync(password, bcrypt.genSaltSync(costOfEtcd, "a"));
}
