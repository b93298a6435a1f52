/**
 * Adds the user root and enables authentication, with etcd's ordinary log entries. Each step follows from the applied state, so all members
 * may take them at once, and any of them continues after a crash.
 */
import { utf8Text } from "../../base/bytes.js";
import { isStoreError, StoreError, storeError } from "../../base/etcd/errors.js";
import { newMessage } from "../../base/protobuf/new-message.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { rootName } from "../../core/auth/auth-store.js";
import { ownServer } from "../../core/auth/caller.js";
import { AuthEnableRequest, AuthUserAddRequest, AuthUserGrantRoleRequest } from "../../gen/etcdserver.js";
import { pause } from "../../member/timers/pause.js";
import { bcryptHash } from "../../net/api/auth/passwords.js";
import type { MemberExtensionContext } from "../../server/extension.js";
import { passwordHasher } from "../../server/password-hasher.js";
import type { RootSecret } from "./password-file.js";

const caller = "extensions/root-password";
export const notEnabledYet = "--root-password-file is set, and authentication is not enabled yet";

export class AuthSetup {
  private running: Promise<void> | undefined;
  private newHash: string | undefined;
  private lastFailure = "";
  private isClosed = false;

  constructor(
    private readonly options: { readonly secret: RootSecret; readonly cost: number },
    private readonly deps: Pick<MemberExtensionContext, "member" | "clock" | "timers" | "logger" | "fail">,
  ) {
    const error = options.secret.mistake;
    if (error !== undefined) deps.logger.warn(caller, "--root-password-file cannot create root", { error });
  }

  get isEnabled(): boolean {
    return this.deps.member.access.auth.enabled;
  }

  /** Why this member serves no client; undefined if it does. */
  get refusal(): string | undefined {
    if (this.isEnabled) return undefined;
    if (!this.deps.member.gate.knowsPermissions)
      return "--root-password-file is set, and this member does not know yet whether authentication is enabled";
    const { isReadOnly } = this.deps.member.access.standby;
    return isReadOnly ? `${notEnabledYet}; enable it at the primary` : notEnabledYet;
  }

  /** Resolves when authentication is enabled. Errors: Stopped. */
  run(): Promise<void> {
    if (this.running !== undefined) return this.running;
    this.running = this.enable().then(() => {
      this.running = undefined;
    });
    this.running.catch((error) => isStoreError(error, "Stopped") || this.deps.fail(error));
    return this.running;
  }

  close(): void {
    this.isClosed = true;
  }

  private async enable(): Promise<void> {
    const { member, clock, timers, logger } = this.deps;
    while (!this.isEnabled) {
      if (this.isClosed) throw storeError("Stopped");
      try {
        await this.step();
      } catch (error) {
        if (!(error instanceof StoreError) || error.detail.code === "Stopped") throw error;
        if (error.detail.code === "UserAlreadyExist") continue;
        // A member that is still catching up has not tried anything.
        if (member.gate.knowsPermissions && error.message !== this.lastFailure) {
          logger.warn(caller, "failed to enable authentication; retrying", { error: error.message });
          this.lastFailure = error.message;
        }
        await pause(clock, timers.heartbeatMs);
      }
    }
  }

  private async step(): Promise<void> {
    const { member, logger } = this.deps;
    const propose = (field: RequestField, body: { finish(): Uint8Array }) =>
      member.requests.propose(field, body.finish(), ownServer);
    await member.requests.linearize(ownServer);
    if (this.isEnabled) return;
    const root = member.access.auth.user(rootName);
    if (root === undefined) {
      if (this.options.secret.mistake !== undefined) throw this.options.secret.mistake;
      this.newHash ??= await this.hashWith(this.options.cost);
      const user = newMessage(AuthUserAddRequest, { name: rootName, hashedPassword: btoa(this.newHash) });
      await propose(RequestField.AuthUserAdd, AuthUserAddRequest.encode(user));
    } else if (!root.roles.includes(rootName)) {
      const grant = { user: rootName, role: rootName };
      await propose(RequestField.AuthUserGrantRole, AuthUserGrantRoleRequest.encode(grant));
    } else {
      await propose(RequestField.AuthEnable, AuthEnableRequest.encode({}));
      logger.info(caller, "enabled authentication for --root-password-file");
    }
  }

  async warnIfUnused(): Promise<void> {
    const { member, logger } = this.deps;
    const root = member.access.auth.user(rootName);
    const stored = root === undefined ? "" : utf8Text(root.passwordHash);
    if (bcryptHash.test(stored) && stored === (await this.hashWith(stored))) return;
    logger.warn(caller, "root keeps its password, which does not match --root-password-file", {
      advice: 'change it with "etcdctl user passwd root"',
    });
  }

  private async hashWith(salt: string | number): Promise<string> {
    const { secret } = this.options;
    return "hash" in secret ? secret.hash : passwordHasher.hash(secret.password, salt);
  }
}
