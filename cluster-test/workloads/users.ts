/**
 * The users of a mixed run. Each workload logs in as another user, who may use only the keys of that workload. Tokens expire
 * within seconds.
 */
import { generateKeyPairSync } from "node:crypto";
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { QuorateClient } from "../../src/client/index.js";
import type { Access } from "../../test/support/clients/access.js";
import type { ProcessCluster } from "../../test/support/processes/process-cluster.js";
import { makeTempDir, type TempDir } from "../../test/support/temp-dir.js";
import { callMs, unlessRefused } from "../faults/kinds/calls.js";

const tokenSeconds = 3;
const changeTimeoutMs = 120_000;
const retryMs = 200;
/** The operator. Its password stays the same, because the other faults need its requests. */
const root = { user: "root", password: "root" };

export class Users implements AsyncDisposable {
  private readonly passwords = new Map<string, string>();
  private changes = 0;

  private constructor(
    private readonly directory: TempDir,
    private readonly kind: "simple" | "signed",
  ) {}

  static async prepare(kind: "simple" | "signed"): Promise<Users> {
    const users = new Users(await makeTempDir("tokens"), kind);
    await users.exchangeKey();
    return users;
  }

  /** Flags of the members. */
  get args(): readonly string[] {
    const tokens =
      this.kind === "simple"
        ? ["--auth-token", "simple", "--auth-token-ttl", String(tokenSeconds)]
        : ["--auth-token", `jwt,sign-method=ES256,priv-key=${this.keyFile},ttl=${tokenSeconds}s`];
    // The lowest cost that bcrypt allows: clients log in all the time.
    return [...tokens, "--bcrypt-cost", "4"];
  }

  /** Adds a user for each workload, and enables authentication. */
  async add(cluster: ProcessCluster, workloads: readonly string[]): Promise<void> {
    await using client = cluster.connect();
    await client.auth.userAdd(root.user, { password: root.password });
    await client.auth.roleAdd("root");
    await client.auth.userGrantRole(root.user, "root");
    for (const name of workloads) {
      await client.auth.roleAdd(name);
      await client.auth.roleGrantPermission(name, "readwrite", `${name}/`, { prefix: true });
      this.passwords.set(name, name);
      await client.auth.userAdd(name, { password: name });
      await client.auth.userGrantRole(name, name);
    }
    await client.auth.enable();
    cluster.logInAs(root);
  }

  /** How the clients of a workload reach the cluster. */
  accessOf(workload: string, access: Access): Access {
    return { ...access, auth: { user: workload, password: () => this.passwords.get(workload)! } };
  }

  /**
   * Gives each workload a new password, with which its clients log in again. While a change has no answer, both passwords may be
   * wrong. Rejects if the cluster refuses for two minutes.
   */
  async changePasswords(client: QuorateClient): Promise<void> {
    const deadline = performance.now() + changeTimeoutMs;
    this.changes++;
    for (const workload of this.passwords.keys()) {
      const password = `${workload}-${this.changes}`;
      const change = () => client.auth.userChangePassword(workload, password, { timeoutMs: callMs });
      while ((await unlessRefused(change)) === undefined) {
        if (performance.now() > deadline) throw new Error(`the password of ${workload} could not be changed`);
        await delay(retryMs);
      }
      this.passwords.set(workload, password);
    }
  }

  /** The members sign with a new key from their next start on. */
  async exchangeKey(): Promise<void> {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const next = `${this.keyFile}.next`;
    await writeFile(next, privateKey.export({ type: "pkcs8", format: "pem" }), { mode: 0o600 });
    await rename(next, this.keyFile);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.directory.remove();
  }

  private get keyFile(): string {
    return join(this.directory.path, "token.key");
  }
}
