/** `auth`: enables or disables authentication, and shows if it is enabled. */

import { type KeyInterval, rangeOf } from "../../../base/collections/key-interval.js";
import { type Auth, AuthError, PermissionType } from "../../../client/index.js";
import { type CommandContext, type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments, CliExit, ExitCode } from "../../failure.js";
import type { AccessGrant, KeyAccessKind } from "../../printers/printable.js";
import { permissionOfRoot } from "../../printers/simple.js";
import { rangeFlags, readRange } from "./permission-range.js";

function refuseArguments({ positional }: CommandContext, name: string): void {
  if (positional.length > 0) throw badArguments(`auth ${name} command does not accept any arguments`);
}

const enableCommand: Subcommand = {
  use: "enable",
  summary: "Enables authentication",
  description: `Enables authentication. There must be a user root; it gets the role root if it does not have it.

$ etcdctl user add root
$ etcdctl auth enable`,
  async run(context) {
    refuseArguments(context, "enable");
    const session = await context.session();
    const clock = session.startClock();
    const { auth } = session.client();
    try {
      await auth.enable(clock());
    } catch (error) {
      if (!(error instanceof AuthError && error.problem === "no-root-role")) throw error;
      await auth.roleAdd("root", clock());
      await auth.userGrantRole("root", "root", clock());
      await auth.enable(clock());
    }
    context.host.out("Authentication Enabled\n");
  },
};

const disableCommand: Subcommand = {
  use: "disable",
  summary: "Disables authentication: everybody may do everything",
  async run(context) {
    refuseArguments(context, "disable");
    await (await context.session()).client().auth.disable();
    context.host.out("Authentication Disabled\n");
  },
};

const statusCommand: Subcommand = {
  use: "status",
  summary: "Prints whether authentication is enabled, and its revision",
  async run(context) {
    refuseArguments(context, "status");
    const session = await context.session();
    session.printer.print({ kind: "authStatus", response: await session.client().auth.status() });
  },
};

const accessKinds: readonly KeyAccessKind[] = ["read", "write"];

const otherType: Readonly<Record<KeyAccessKind, PermissionType>> = {
  read: PermissionType.WRITE,
  write: PermissionType.READ,
};

/**
 * `auth check`: tells if a user may read or write keys, and by which roles. It asks only for what any etcd answers, the
 * roles of the user and their permissions, and decides here.
 */
const authCheckCommand: Subcommand = {
  use: "check [options] <user name> read|write <key> [endkey]",
  summary: "Prints whether a user may read or write a key, and by which role",
  description: `Prints whether a user may read or write a key, or all keys in [key, endkey), and by which roles.

The exit code is 1 if the user may not. Users can ask about themselves, and the user root about everybody.

$ etcdctl auth check app write /app/config
$ etcdctl auth check app read /app/ --prefix`,
  flags: rangeFlags,
  async run(context) {
    const [user, kind, key, rangeEnd, ...rest] = context.positional;
    if (user === undefined || key === undefined || rest.length > 0)
      throw badArguments("auth check command requires user name, read or write, and key [endkey]");
    const access = accessKinds.find((candidate) => candidate === kind);
    if (access === undefined) throw badArguments(`a user may "read" or "write", not ${JSON.stringify(kind)}`);
    const range = readRange(context.flags, key, rangeEnd);
    const session = await context.session();
    const { auth } = session.client();
    const { enabled } = await auth.status();
    const grants = grantsFor(await grantsOf(auth, user), access, rangeOf(range));
    if (!enabled)
      context.host.error("Authentication is off: until it is enabled, everybody may do everything\n");
    session.printer.print({ kind: "authCheck", user, access, range, grants });
    if (grants.length === 0) throw new CliExit(ExitCode.Error);
  },
};

async function grantsOf(auth: Auth, user: string): Promise<readonly AccessGrant[]> {
  const { roles } = await auth.userGet(user);
  // The role root may do everything, whatever is stored for it.
  if (roles.includes("root")) return [{ role: "root", permission: permissionOfRoot }];
  const permissions = await Promise.all(roles.map((role) => auth.roleGet(role)));
  return roles.flatMap((role, at) => permissions[at]!.perm.map((permission) => ({ role, permission })));
}

/**
 * Returns as few permissions as give access to the whole range together; none if it is not covered. Of those that hold the
 * first key without a permission yet, it takes the one that reaches furthest.
 */
export function grantsFor(
  all: readonly AccessGrant[],
  access: KeyAccessKind,
  { start, end }: KeyInterval,
): readonly AccessGrant[] {
  const fitting = all
    .filter(({ permission }) => permission.permType !== otherType[access])
    .map((grant) => ({ grant, interval: rangeOf(grant.permission) }));
  const used: AccessGrant[] = [];
  for (let from = start; ;) {
    const holding = fitting.filter(({ interval }) => interval.start <= from && isAbove(interval.end, from));
    if (holding.length === 0) return [];
    const furthest = holding.reduce((a, b) => (isAbove(b.interval.end, a.interval.end) ? b : a));
    used.push(furthest.grant);
    const reached = furthest.interval.end;
    if (reached === undefined || (end !== undefined && reached >= end)) return used;
    from = reached;
  }
}

/** Compares ends of ranges; undefined is above all keys. */
function isAbove(end: string | undefined, other: string | undefined): boolean {
  return other !== undefined && (end === undefined || end > other);
}

export const authCommand: CommandSpec = {
  use: "auth <subcommand>",
  children: subcommands(enableCommand, disableCommand, statusCommand, authCheckCommand),
};
