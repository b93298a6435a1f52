/** `user`: manages users, their passwords and their roles. */

import { splitUser } from "../../../base/etcd/user-and-password.js";
import { type FlagSpec, secretFlag, switchFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import type { NewUserOptions } from "../../../client/index.js";
import { givenPassword, newPassword } from "../../ask-password.js";
import { type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments, twoArguments } from "../../failure.js";
import type { CliHost } from "../../host.js";
import { changeAuth, nameOf } from "./auth-change.js";

const interactiveFlag: FlagSpec = switchFlag(
  "interactive",
  "ask for the password; if false, read one word from standard input",
  true,
);

const addCommand: Subcommand = {
  use: "add <user name or user:password> [options]",
  secretArgumentsFrom: 0,
  summary: "Adds a user",
  flags: [
    interactiveFlag,
    secretFlag("new-user-password", "password of the new user"),
    switchFlag("no-password", "create a user who has only a client certificate with this name (CN)"),
  ],
  async run(context) {
    const { user, options } = await readNewUser(context.host, context.flags, nameOf(context, "user add"));
    await changeAuth(context, `User ${user} created`, (auth) => auth.userAdd(user, options));
  },
};

async function readNewUser(
  host: CliHost,
  flags: FlagValues,
  argument: string,
): Promise<{ readonly user: string; readonly options: NewUserOptions }> {
  if (flags.bool("no-password")) return { user: argument, options: { noPassword: true } };
  const fromFlag = flags.text("new-user-password");
  if (fromFlag !== "") return { user: argument, options: { password: fromFlag } };
  const both = splitUser(argument);
  if (both?.user === "") throw badArguments("empty user name is not allowed");
  if (both !== undefined) return { user: both.user, options: { password: givenPassword(both.password) } };
  const password = await newPassword(host, argument, flags.bool("interactive"));
  return { user: argument, options: { password } };
}

const deleteCommand: Subcommand = {
  use: "delete <user name>",
  summary: "Deletes a user",
  async run(context) {
    const user = nameOf(context, "user delete");
    await changeAuth(context, `User ${user} deleted`, (auth) => auth.userDelete(user));
  },
};

const getCommand: Subcommand = {
  use: "get <user name> [options]",
  summary: "Prints the roles of a user",
  flags: [switchFlag("detail", "print the permissions of the user's roles")],
  async run(context) {
    const user = nameOf(context, "user get");
    const { printer, client: open } = await context.session();
    const { auth } = open();
    const response = await auth.userGet(user);
    if (!context.flags.bool("detail")) {
      printer.print({ kind: "userGet", user, response });
      return;
    }
    context.host.out(`User: ${user}\n`);
    for (const role of response.roles) {
      context.host.out("\n");
      printer.print({ kind: "roleGet", role, response: await auth.roleGet(role) });
    }
  },
};

const listCommand: Subcommand = {
  use: "list",
  summary: "Lists all users",
  async run(context) {
    if (context.positional.length > 0) throw badArguments("user list command requires no arguments");
    const session = await context.session();
    session.printer.print({ kind: "userList", response: await session.client().auth.userList() });
  },
};

const passwdCommand: Subcommand = {
  use: "passwd <user name> [options]",
  secretArgumentsFrom: 0,
  summary: "Changes the password of a user",
  flags: [interactiveFlag],
  async run(context) {
    const user = nameOf(context, "user passwd");
    const password = await newPassword(context.host, user, context.flags.bool("interactive"));
    await changeAuth(context, "Password updated", (auth) => auth.userChangePassword(user, password));
  },
};

const grantRoleCommand: Subcommand = {
  use: "grant-role <user name> <role name>",
  summary: "Grants a role to a user",
  async run(context) {
    const usage = "user grant command requires user name and role name as its argument";
    const [user, role] = twoArguments(context.positional, usage);
    await changeAuth(context, `Role ${role} is granted to user ${user}`, (auth) =>
      auth.userGrantRole(user, role),
    );
  },
};

const revokeRoleCommand: Subcommand = {
  use: "revoke-role <user name> <role name>",
  summary: "Revokes a role from a user",
  async run(context) {
    const usage = "user revoke-role requires user name and role name as its argument";
    const [user, role] = twoArguments(context.positional, usage);
    await changeAuth(context, `Role ${role} is revoked from user ${user}`, (auth) =>
      auth.userRevokeRole(user, role),
    );
  },
};

export const userCommand: CommandSpec = {
  use: "user <subcommand>",
  children: subcommands(
    addCommand,
    deleteCommand,
    getCommand,
    listCommand,
    passwdCommand,
    grantRoleCommand,
    revokeRoleCommand,
  ),
};
