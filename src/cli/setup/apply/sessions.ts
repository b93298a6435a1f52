/** Opens a session with each host, as the flags say. */
import { durationFlag, listFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { CommandContext } from "../../command.js";
import { badArguments } from "../../failure.js";
import { type Host, parseHost } from "../plan.js";
import { HostError, Session } from "./session.js";

export const sshFlags = [
  textFlag(
    "ssh-user",
    "user for SSH: root, or one who may run sudo without a password (default: as ssh is configured)",
  ),
  listFlag("ssh-name", "ADDRESS=NAME for each host that SSH knows by another name"),
  durationFlag("wait", "how long one step may take, such as a restore, or a member to become ready", "10m"),
];

/** The session with each host, or the error of opening it, by address. */
export type Sessions = ReadonlyMap<string, Session | HostError>;

/** One after the other, because ssh may ask questions. So two admins also meet at the first lock. Errors: CliFailure. */
export async function withSessions<Result>(
  { flags, host }: CommandContext,
  hosts: readonly Host[],
  work: (sessions: Sessions) => Promise<Result>,
): Promise<Result> {
  const addresses = hosts.map(({ address }) => address).sort();
  const shared = addresses.find((address, at) => address === addresses[at + 1]);
  if (shared !== undefined)
    throw badArguments(`two members have the address ${shared}, but a host has only one service`);
  const names = new Map(flags.list("ssh-name").map(parseSshName));
  const [user, waitMs] = [flags.text("ssh-user"), flags.durationMs("wait")];
  if (waitMs <= 0) throw badArguments("--wait must be positive");
  const sessions = new Map<string, Session | HostError>();
  try {
    for (const address of addresses) {
      const options = {
        destination: names.get(address) ?? address,
        user,
        environment: host.environment,
        waitMs,
      };
      sessions.set(address, await Session.open(options).catch(asHostError));
    }
    return await work(sessions);
  } finally {
    for (const session of sessions.values()) if (session instanceof Session) session.close();
  }
}

export function asHostError(error: unknown): HostError {
  if (error instanceof HostError) return error;
  throw error;
}

function parseSshName(text: string): readonly [address: string, name: string] {
  const [, address, name] = /^([^=]+)=([\w[][\w.@:[\]-]*)$/.exec(text) ?? [];
  if (address === undefined || name === undefined)
    throw badArguments(`invalid --ssh-name ${JSON.stringify(text)}: expected ADDRESS=NAME`);
  return [parseHost(address, "m").address, name];
}
