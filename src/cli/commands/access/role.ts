/** `role`: manages roles and their permissions. */
import type { KeyRange } from "../../../client/bytes.js";
import type { PermissionKind } from "../../../client/index.js";
import { type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments } from "../../failure.js";
import { changeAuth, nameOf } from "./auth-change.js";
import { rangeFlags, readRange } from "./permission-range.js";

const addCommand: Subcommand = {
  use: "add <role name>",
  summary: "Adds a role",
  async run(context) {
    const role = nameOf(context, "role add");
    await changeAuth(context, `Role ${role} created`, (auth) => auth.roleAdd(role));
  },
};

const deleteCommand: Subcommand = {
  use: "delete <role name>",
  summary: "Deletes a role",
  async run(context) {
    const role = nameOf(context, "role delete");
    await changeAuth(context, `Role ${role} deleted`, (auth) => auth.roleDelete(role));
  },
};

const getCommand: Subcommand = {
  use: "get <role name>",
  summary: "Prints the permissions of a role",
  async run(context) {
    const role = nameOf(context, "role get");
    const session = await context.session();
    session.printer.print({ kind: "roleGet", role, response: await session.client().auth.roleGet(role) });
  },
};

const listCommand: Subcommand = {
  use: "list",
  summary: "Lists all roles",
  async run(context) {
    if (context.positional.length > 0) throw badArguments("role list command requires no arguments");
    const session = await context.session();
    session.printer.print({ kind: "roleList", response: await session.client().auth.roleList() });
  },
};

function rangeText(key: string, { rangeEnd }: KeyRange): string {
  if (rangeEnd.length === 0) return `key ${key}`;
  const end = Buffer.from(rangeEnd).toString("utf8");
  return end === "\0" ? `range [${key}, <open ended>` : `range [${key}, ${end})`;
}

const permissionKinds: readonly PermissionKind[] = ["read", "write", "readwrite"];

const grantPermissionCommand: Subcommand = {
  use: "grant-permission [options] <role name> <permission type> <key> [endkey]",
  summary: "Grants a role a permission for keys",
  description: `Permits a role to read or write a key, or the keys in [key, endkey).

The permission type is read, write or readwrite. All keys:

$ etcdctl role grant-permission <role name> readwrite --prefix ''`,
  flags: rangeFlags,
  async run(context) {
    const [role, type, first, rangeEnd] = context.positional;
    if (role === undefined || type === undefined || first === undefined) {
      throw badArguments(
        "role grant command requires role name, permission type, and key [endkey] as its argument",
      );
    }
    const permission = permissionKinds.find((candidate) => candidate === type.toLowerCase());
    if (permission === undefined) throw badArguments(`invalid permission type: ${type}`);
    const range = readRange(context.flags, first, rangeEnd);
    await changeAuth(context, `Role ${role} updated`, (auth) =>
      auth.roleGrantPermission(role, permission, range.key, range),
    );
  },
};

const revokePermissionCommand: Subcommand = {
  use: "revoke-permission <role name> <key> [endkey]",
  summary: "Revokes a permission from a role",
  description: "Revokes a permission from a role. Name the keys exactly as when it was granted.",
  flags: rangeFlags,
  async run(context) {
    const [role, first, rangeEnd] = context.positional;
    if (role === undefined || first === undefined) {
      throw badArguments(
        "role revoke-permission command requires role name and key [endkey] as its argument",
      );
    }
    const range = readRange(context.flags, first, rangeEnd);
    const done = `Permission of ${rangeText(first, range)} is revoked from role ${role}`;
    await changeAuth(context, done, (auth) => auth.roleRevokePermission(role, range.key, range));
  },
};

export const roleCommand: CommandSpec = {
  use: "role <subcommand>",
  children: subcommands(
    addCommand,
    deleteCommand,
    getCommand,
    listCommand,
    grantPermissionCommand,
    revokePermissionCommand,
  ),
};
