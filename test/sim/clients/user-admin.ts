/**
 * Manages users while other clients work: turns authentication on and off, adds and deletes users and roles, grants and revokes.
 * Some requests come from users who may not do this.
 */

import { latin1ToBytes } from "../../../src/base/bytes.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { GrantEntry } from "../../../src/core/apply/auth-requests.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import {
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGrantRoleRequest,
  AuthUserRevokeRoleRequest,
  InternalAuthenticateRequest,
} from "../../../src/gen/etcdserver.js";
import { UsageLimit } from "../../../src/gen/quorate.js";
import { Dice } from "../../support/dice.js";
import type { OpenWrite } from "../checks/client-checks.js";
import type { MemberProcess } from "../machine/member-process.js";
import { attempt, type ClientDeps, withProposal } from "./clients.js";

/** The users of the clients, in turn. */
export const clientUsers = ["root", "u0", "u1"] as const;
const roles = ["r0", "r1"] as const;
const actEveryUs = 150_000;
const hopUs = 150;

interface Request {
  readonly field: RequestField;
  readonly body: Uint8Array;
  readonly text: string;
}

export class UserAdmin {
  private readonly dice: Dice;
  private stopped = false;
  private count = 0;

  constructor(private readonly deps: ClientDeps) {
    this.dice = Dice.of(deps.options.seed, "user admin");
  }

  start(): void {
    if (this.deps.options.faults.has("users")) this.wait();
  }

  stop(): void {
    this.stopped = true;
  }

  private wait(): void {
    this.deps.scheduler.after(this.dice.exponential(actEveryUs), undefined, () => {
      if (this.stopped) return;
      const ready = this.deps.processes().filter(({ running }) => running !== undefined);
      if (ready.length > 0) this.ask(this.dice.pick(ready), this.missing() ?? this.change());
      this.wait();
    });
  }

  /** Sends the request as the log carries it, because the service hashes passwords in other threads. */
  private ask(process: MemberProcess, { field, body, text }: Request): void {
    const { scheduler, checks, trace } = this.deps;
    const user = this.dice.chance(0.9) ? "root" : this.dice.pick(clientUsers);
    const startedAt = checks.begin();
    scheduler.after(hopUs, process, () => {
      const { services, requests } = process.running!;
      let open: OpenWrite | undefined;
      const proposed = (id: bigint): void => {
        open = checks.proposed(id, startedAt, text);
      };
      trace.event(`${user} asks ${process.name}: ${text}`);
      attempt(() =>
        withProposal(process.running!, proposed, () =>
          requests.propose(field, body, services.callerOf(user)),
        ),
      ).then(
        (answer) => {
          if (process.alive) checks.answered(open!, answer);
        },
        (error: unknown) => {
          if (!(error instanceof StoreError)) throw error;
          if (process.alive && open !== undefined) checks.answered(open, error);
        },
      );
    });
  }

  /** What the clients need to do anything, if it is not there: authentication itself, a user, a role. */
  private missing(): Request | undefined {
    const { users, roles: known, enabled } = this.deps.users.newest;
    const user = clientUsers.find((name) => !users.has(name));
    if (user !== undefined) return this.addUser(user);
    const role = roles.find((name) => !known.has(name));
    if (role !== undefined)
      return request("AuthRoleAdd", AuthRoleAddRequest.encode({ name: role }), `add role ${role}`);
    if (!users.get("root")!.roles.includes("root")) return this.grantRole("root", "root");
    return enabled || this.dice.chance(0.7) ? undefined : request("AuthEnable", undefined, "enable");
  }

  private change(): Request {
    const { dice } = this;
    const user = dice.pick(clientUsers);
    const role = dice.pick(roles);
    const at = dice.below(100);
    if (at < 30) return this.grantPermission(role);
    if (at < 50) return this.revokePermission(role);
    if (at < 65) return this.grantRole(user, role);
    if (at < 80) {
      const body = AuthUserRevokeRoleRequest.encode({ name: user, role });
      return request("AuthUserRevokeRole", body, `revoke ${role} from ${user}`);
    }
    if (at < 82) return this.limit(user);
    if (at < 84) return this.logIn(user);
    if (at < 88) {
      const body = AuthUserChangePasswordRequest.encode({
        name: user,
        password: "",
        hashedPassword: this.password(),
      });
      return request("AuthUserChangePassword", body, `new password of ${user}`);
    }
    if (at < 92)
      return request("AuthUserDelete", AuthUserDeleteRequest.encode({ name: user }), `delete user ${user}`);
    if (at < 96)
      return request("AuthRoleDelete", AuthRoleDeleteRequest.encode({ role }), `delete role ${role}`);
    return request("AuthDisable", undefined, "disable");
  }

  private addUser(name: string): Request {
    const options = { noPassword: false };
    const body = AuthUserAddRequest.encode({ name, password: "", options, hashedPassword: this.password() });
    return request("AuthUserAdd", body, `add user ${name}`);
  }

  /** Members do not look into the hash. */
  private password(): string {
    return Buffer.from(`password ${++this.count}`).toString("base64");
  }

  private logIn(name: string): Request {
    const simpleToken = `token${++this.count}`;
    const body = InternalAuthenticateRequest.encode({ name, password: "", simpleToken });
    return request("Authenticate", body, `log in ${name}`);
  }

  private grantRole(user: string, role: string): Request {
    const body = AuthUserGrantRoleRequest.encode({ user, role });
    return request("AuthUserGrantRole", body, `grant ${role} to ${user}`);
  }

  private grantPermission(name: string): Request {
    const { dice } = this;
    const at = dice.below(this.deps.options.keys);
    // No two ranges begin with the same key: what is left then depends on the order of the grants, which the model does not know.
    const [from, end] = dice.pick([
      ["j", "l"],
      ["k", "k5"],
      [`k${at}`, at % 2 === 0 ? "" : "\0"],
    ] as const);
    const perm = {
      permType: dice.pick([0, 1, 2, 2]),
      key: latin1ToBytes(from),
      rangeEnd: latin1ToBytes(end),
    };
    const body = GrantEntry.encode({ name, perm });
    return request("AuthRoleGrantPermission", body, `permit ${name} ${perm.permType} on ${from} to "${end}"`);
  }

  /** Without numbers it removes the limit. */
  private limit(user: string): Request {
    const { dice } = this;
    const most = (below: number): bigint | undefined =>
      dice.chance(0.5) ? BigInt(dice.below(below)) : undefined;
    const subject = dice.pick([
      { $case: "user", value: user },
      { $case: "prefix", value: latin1ToBytes("k") },
    ] as const);
    const limit = {
      subject,
      keys: most(this.deps.options.keys),
      bytes: most(300),
      requestsPerSecond: undefined,
    };
    const text = `limit ${subject.$case} to ${limit.keys} keys and ${limit.bytes} bytes`;
    return request("UsageLimitSet", UsageLimit.encode(limit), text);
  }

  private revokePermission(role: string): Request {
    const held = this.deps.users.newest.roles.get(role) ?? [];
    const { key, end } = held.length > 0 ? this.dice.pick(held) : { key: "k", end: "l" };
    const range = { key: latin1ToBytes(key), rangeEnd: latin1ToBytes(end) };
    const body = AuthRoleRevokePermissionRequest.encode({ role, ...range });
    return request("AuthRoleRevokePermission", body, `forbid ${role} ${key} to "${end}"`);
  }
}

function request(
  name: keyof typeof RequestField,
  body: { finish(): Uint8Array } | undefined,
  text: string,
): Request {
  return { field: RequestField[name], body: body?.finish() ?? new Uint8Array(), text };
}
