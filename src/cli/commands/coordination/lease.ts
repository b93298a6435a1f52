/** `lease`: creates, renews and revokes leases. */
import { switchFlag } from "../../../base/flags/flag-spec.js";
import { hexId } from "../../../base/go/format.js";
import { parseInteger } from "../../../base/go/values.js";
import { GrpcCode, isClientError } from "../../../client/errors.js";
import type { CallOptions, Leases } from "../../../client/index.js";
import {
  type CommandContext,
  type CommandSpec,
  type Subcommand,
  subcommands,
  untilAborted,
} from "../../command.js";
import { badArguments, CliFailure, cliError, ExitCode, failureText, onlyArgument } from "../../failure.js";
import type { Printable } from "../../printers/printable.js";

/** Errors: CliFailure. */
function readLeaseId({ positional }: CommandContext, message: string): bigint {
  const text = onlyArgument(positional, message);
  try {
    return parseInteger(text, "int", 16);
  } catch (error) {
    throw badArguments(`bad lease ID arg (${(error as Error).message}), expecting ID in Hex`);
  }
}

/** Prints what `call` returns. As in etcdctl, a failure counts as one of the connection, unless `failure` says what did not work. */
async function printAnswer(
  context: CommandContext,
  call: (leases: Leases, clock: () => CallOptions) => Promise<Printable>,
  failure?: string,
): Promise<void> {
  const session = await context.session();
  try {
    session.printer.print(await call(session.client().leases, session.startClock()));
  } catch (error) {
    if (error instanceof CliFailure) throw error;
    if (failure === undefined) throw new CliFailure(ExitCode.BadConnection, failureText(error));
    throw cliError(`${failure} (${failureText(error)})`);
  }
}

const grantCommand: Subcommand = {
  use: "grant <ttl>",
  summary: "Creates a lease",
  async run(context) {
    const ttlSeconds = readTtl(onlyArgument(context.positional, "lease grant command needs TTL argument"));
    await printAnswer(
      context,
      async (leases, clock) => ({ kind: "leaseGrant", response: await leases.grant(ttlSeconds, clock()) }),
      "failed to grant lease",
    );
  },
};

function readTtl(text: string): bigint {
  try {
    return parseInteger(text, "int", 10);
  } catch (error) {
    throw badArguments(`bad TTL (${(error as Error).message})`);
  }
}

const revokeCommand: Subcommand = {
  use: "revoke <leaseID>",
  summary: "Revokes a lease and deletes the keys attached to it",
  async run(context) {
    const id = readLeaseId(context, "lease revoke command needs 1 argument");
    await printAnswer(
      context,
      async (leases, clock) => ({ kind: "leaseRevoke", id, response: await leases.revoke(id, clock()) }),
      "failed to revoke lease",
    );
  },
};

const timeToLiveCommand: Subcommand = {
  use: "timetolive <leaseID> [options]",
  summary: "Prints the remaining time of a lease",
  description: `Prints the remaining time of a lease.

For a lease that is gone, the exit code is 0 too, as in etcd, and the TTL with -w json is -1. In scripts, use
lease keep-alive --once: it fails then.`,
  flags: [switchFlag("keys", "also print the keys attached to the lease")],
  async run(context) {
    const id = readLeaseId(context, "lease timetolive command needs lease ID as argument");
    const withKeys = context.flags.bool("keys");
    await printAnswer(context, async (leases) => {
      return { kind: "leaseTimeToLive", withKeys, response: await leases.timeToLive(id, { keys: withKeys }) };
    });
  },
};

const keepAliveCommand: Subcommand = {
  use: "keep-alive [options] <leaseID>",
  summary: "Renews a lease repeatedly",
  description: `Renews a lease until it is gone, or until no renewal succeeds within its TTL. The exit code is 2 then.
As etcdctl, it is 0 if a server says that the lease is gone, as in etcd.

For scripts, --once renews the lease one time. The exit code is 2 if there is no such lease:

$ etcdctl lease keep-alive --once <leaseID> || echo "it is gone"`,
  flags: [switchFlag("once", "renew the lease only once, and fail if there is none")],
  hasNoDeadline: true,
  async run(context) {
    const id = readLeaseId(context, "lease keep-alive command needs lease ID as argument");
    if (!context.flags.bool("once")) return renewUntilGone(context, id);
    await printAnswer(context, async (leases) => {
      return { kind: "leaseKeepAlive", response: await leases.keepAliveOnce(id) };
    });
  },
};

async function renewUntilGone(context: CommandContext, id: bigint): Promise<void> {
  const { client, printer } = await context.session();
  const failed = new AbortController();
  const kept = client().leases.keepAlive(id, {
    onRenewed(response) {
      try {
        printer.print({ kind: "leaseKeepAlive", response });
      } catch (error) {
        // The output format does not support this item, which shows at the first renewal.
        failed.abort(error);
      }
    },
  });
  await untilAborted(kept.lost, failed.signal);
  kept.stop();
  failed.signal.throwIfAborted();
  const { reason } = kept.lost;
  // A script for etcd's etcdctl expects no error when the lease is gone.
  const isUsualEnd = context.host.program === "etcdctl" && isClientError(reason, GrpcCode.NotFound);
  const cause = reason.cause === undefined ? "" : `: ${failureText(reason.cause)}`;
  if (!isUsualEnd) throw new CliFailure(ExitCode.BadConnection, reason.message + cause);
  if (printer.format === "simple") context.host.out(`lease ${hexId(id, 16)} expired or revoked.\n`);
}

const listCommand: Subcommand = {
  use: "list",
  summary: "Lists all leases",
  run: (context) =>
    printAnswer(context, async (leases) => ({ kind: "leaseList", response: await leases.list() })),
};

export const leaseCommand: CommandSpec = {
  use: "lease <subcommand>",
  children: subcommands(grantCommand, revokeCommand, timeToLiveCommand, listCommand, keepAliveCommand),
};
