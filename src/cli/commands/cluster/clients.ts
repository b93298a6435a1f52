/** `clients`: lists the connections of all members, and closes one. */

import { parseClientId } from "../../../base/client-id.js";
import { intFlag, switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { hexId } from "../../../base/go/format.js";
import { escapeControls } from "../../../base/text/printed-text.js";
import { durationText, timestampText } from "../../../base/text/quantities.js";
import { rangeText } from "../../../base/text/range-text.js";
import { AuthError, GrpcCode, isClientError, isDenied } from "../../../client/errors.js";
import type { ConnectedClient } from "../../../client/index.js";
import { lagText } from "../../../diagnosis/watcher-problems.js";
import { hostOf } from "../../../loop/client.js";
import { type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments, CliExit, cliError, ExitCode, failureText, onlyArgument } from "../../failure.js";
import { askMembers, type ListedMember, membersOf } from "../../members.js";
import type { Session } from "../../session.js";

type Row = ReturnType<typeof rowOf>;
type Order = (a: Row, b: Row) => number;

const most =
  (amountOf: (row: Row) => number): Order =>
  (a, b) =>
    amountOf(b) - amountOf(a);
const { compare } = new Intl.Collator("en", { numeric: true });
const byLag = most(({ behind }) => behind?.revisions ?? 0);
const byStuck = most(({ behind }) => Number(behind?.isStuck ?? false));
const byRate = most(({ callsPerSecond }) => callsPerSecond);

const orders: ReadonlyMap<string, Order> = new Map([
  ["behind", (a, b) => byStuck(a, b) || byLag(a, b) || byRate(a, b)],
  ["calls", byRate],
  ["watches", most(({ watches }) => watches)],
  ["leases", most(({ leases }) => leases)],
  ["age", most(({ ageMs }) => ageMs)],
  ["expiry", most(({ certificate }) => (certificate ? -Date.parse(certificate.expires) : -Number.MAX_VALUE))],
  ["address", (a, b) => compare(a.address, b.address)],
  ["user", (a, b) => compare(a.user, b.user)],
]);
const orderNames = [...orders.keys()].join(", ");

const closeCommand: Subcommand = {
  use: "close <ID>",
  summary: "Ends a connection, with its calls and watches",
  description: `Ends a connection, with its calls and watches. The audit log records that. Most clients connect again at once, and their
leases last until they expire.`,
  async run({ positional, session: open }) {
    const id = onlyArgument(positional, "clients close requires one ID from quorate clients");
    const named = parseClientId(id);
    if (named === undefined) throw badArguments(`${JSON.stringify(id)} is not an ID from quorate clients`);
    const session = await open();
    const member = (await namedMembers(session)).find(({ identity }) => identity?.memberId === named.member);
    if (member === undefined) throw cliError(`this cluster has no member ${hexId(named.member)}`);
    const response = await session.client(member.endpoints).clients.close(id);
    session.printer.print({ kind: "done", text: `Connection ${id} closed`, response });
  },
};

export const clientsCommand: CommandSpec = {
  use: "clients [options]",
  description: `Lists the connections of all members, first those whose watches are behind, then the busiest. It needs the role root, and
works without a majority. LEASES counts those that the connection keeps alive.

A member that gives no list is named on standard error, and the exit status is then 1.

$ quorate clients --behind
$ quorate clients --sort calls --limit 10`,
  flags: [
    textFlag("sort", `order of the list: ${orderNames}`, "behind"),
    intFlag("limit", "maximum number of connections to print; 0 for all"),
    switchFlag("behind", "only connections with a watch that is behind"),
    textFlag("name", "only connections with this user, or with this name in their certificate"),
    textFlag("address", "only connections from this host, or host:port"),
    textFlag("member", "only connections to the member with this name or ID"),
  ],
  children: subcommands(closeCommand),
  async run({ host, flags, positional, session: open }) {
    if (positional.length > 0) throw badArguments('clients accepts no argument but "close <ID>"');
    const order = orders.get(flags.text("sort"));
    if (order === undefined) throw badArguments(`--sort is one of ${orderNames}`);
    const limit = Number(flags.int("limit"));
    if (limit < 0) throw badArguments("--limit must not be negative");
    const session = await open();
    const members = chosenMembers(await namedMembers(session), flags);
    const { answers, failures } = await askMembers(session, members, (client, options) =>
      client.clients.list(options),
    );
    const denial = failures.find(({ error }) => error instanceof AuthError || isDenied(error));
    if (denial !== undefined && answers.length === 0) throw denial.error;
    const clients = answers
      .flatMap(({ member, answer }) => answer.clients.map((client) => rowOf(client, member)))
      .filter(filterOf(flags))
      .sort(order)
      .slice(0, limit || undefined);
    const missing = failures.map(({ member, error }) => ({
      member: member.name,
      reason: reasonOf(error),
    }));
    // Formatting thousands of cells takes longer than their JSON.
    const rows = session.printer.format === "json" ? [] : clients.map(cellsOf);
    session.printer.print({ kind: "rows", header, rows, data: { clients, missing } });
    for (const { member, reason } of missing)
      host.error(`${escapeControls(`The clients of ${member} are missing: ${reason}`)}\n`);
    if (missing.length > 0) throw new CliExit(ExitCode.Error);
  },
};

async function namedMembers(session: Session): Promise<readonly ListedMember[]> {
  const members = await membersOf(session);
  if (members.every(({ identity }) => identity !== undefined)) return members;
  throw cliError("this endpoint is a proxy, which hides the members: give a member's URL in --endpoints");
}

function chosenMembers(members: readonly ListedMember[], flags: FlagValues): readonly ListedMember[] {
  if (!flags.isGiven("member")) return members;
  const wanted = flags.text("member");
  const chosen = members.filter(
    ({ name, identity }) => wanted === name || wanted === hexId(identity!.memberId),
  );
  if (chosen.length === 0) throw badArguments(`no member has the name or ID ${JSON.stringify(wanted)}`);
  return chosen;
}

function filterOf(flags: FlagValues): (row: Row) => boolean {
  const [name, from] = ["name", "address"].map((flag) =>
    flags.isGiven(flag) ? flags.text(flag) : undefined,
  );
  const isBehindOnly = flags.bool("behind");
  return ({ user, certificate, address, behind }) =>
    (!isBehindOnly || behind !== undefined) &&
    (name === undefined || name === user || name === certificate?.name) &&
    (from === undefined || from === address || [from, `[${from}]`].includes(hostOf({ peer: address })));
}

function reasonOf(error: unknown): string {
  return isClientError(error, GrpcCode.Unimplemented)
    ? "it runs etcd, or a release of quorate that cannot list them"
    : failureText(error);
}

function rowOf(client: ConnectedClient, member: ListedMember) {
  const { certificate, slowestWatch: watch } = client;
  return {
    id: client.id,
    member: member.name,
    address: client.address,
    protocol: client.protocol,
    user: client.user,
    certificate: certificate && { name: certificate.name, expires: timestampText(certificate.endMs) },
    ageMs: client.ageMs,
    calls: client.calls,
    callsPerSecond: Math.round(client.callsPerSecond),
    watches: client.watches,
    leases: client.leases,
    behind: watch && {
      range: rangeText(watch),
      revisions: watch.revisions,
      stalledMs: watch.stalledMs,
      isStuck: watch.isStuck,
    },
  };
}

const columns: Readonly<Record<string, (row: Row) => string | number | undefined>> = {
  id: ({ id }) => id,
  member: ({ member }) => member,
  address: ({ address }) => address,
  protocol: ({ protocol }) => protocol,
  user: ({ user }) => user || undefined,
  certificate: ({ certificate }) => certificate?.name || undefined,
  expires: ({ certificate }) => certificate?.expires,
  age: ({ ageMs }) => durationText(1_000 * Math.round(ageMs / 1_000)),
  "calls/s": ({ callsPerSecond }) => callsPerSecond,
  watches: ({ watches }) => watches,
  leases: ({ leases }) => leases,
  "slowest watch": ({ behind }) => behind && `${lagText(behind)}: ${behind.range}`,
};
const header = Object.keys(columns);

function cellsOf(row: Row): readonly string[] {
  return Object.values(columns).map((cellOf) => String(cellOf(row) ?? "-"));
}
