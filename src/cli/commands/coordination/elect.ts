/** `elect`: participates in an election or shows its leader. */

import { switchFlag } from "../../../base/flags/flag-spec.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { AuthError, type KeyValue, type QuorateClient, type ResponseHeader } from "../../../client/index.js";
import { Election, openSession, RecipeError } from "../../../client/recipes/index.js";
import { type CommandContext, type CommandSpec, untilAborted } from "../../command.js";
import { badArguments, CliFailure, cliError } from "../../failure.js";

const sessionExpired = (): CliFailure => cliError("elect: session expired");

export const electCommand: CommandSpec = {
  use: "elect <election-name> [proposal]",
  description: `With a proposal: waits for the leadership, prints the key and the proposal, and leads until interrupted.
With -l: prints the current leader and every later leader until interrupted.`,
  flags: [{ ...switchFlag("listen", "show the leader"), short: "l" }],
  hasNoDeadline: true,
  async run(context) {
    const [name, proposal] = context.positional;
    if (name === undefined || context.positional.length > 2) {
      throw badArguments("elect takes one election name argument and an optional proposal argument");
    }
    const listens = context.flags.bool("listen");
    if (proposal === undefined && !listens) throw badArguments("no proposal argument but -l not set");
    if (proposal !== undefined && listens) throw badArguments("proposal given but -l is set");
    const interrupted = context.host.untilInterrupted();
    const client = (await context.session()).client();
    if (proposal === undefined) await observe(context, client, name, interrupted);
    else await campaign(context, client, name, proposal, interrupted);
  },
};

async function observe(
  context: CommandContext,
  client: QuorateClient,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const { printer } = await context.session();
  try {
    for await (const { header, kv } of new Election(client, name).observe({ signal })) {
      printer.print({ kind: "get", response: answerOf(header, kv), valueOnly: false });
    }
  } catch (error) {
    if (signal.aborted) return;
    // etcdctl logs in before it observes.
    const isLogin = error instanceof AuthError && error.problem !== "permission-denied";
    throw isLogin || error instanceof CliFailure ? error : cliError("elect: observer lost");
  }
}

/** Returns the leader as a read response without a count, as etcdctl prints it. */
function answerOf(header: ResponseHeader, kv: KeyValue) {
  return { header, kvs: [kv], more: false, count: 0n };
}

async function campaign(
  context: CommandContext,
  client: QuorateClient,
  name: string,
  proposal: string,
  signal: AbortSignal,
): Promise<void> {
  const session = await openSession(client);
  try {
    const leadership = await new Election(client, name).campaign(session, argumentBytes(proposal), {
      signal,
    });
    const response = await client.kv.get(leadership.key, { signal });
    (await context.session()).printer.print({ kind: "get", response, valueOnly: false });
    await untilAborted(signal, leadership.lost);
    await leadership[Symbol.asyncDispose]();
    if (leadership.lost.aborted) throw sessionExpired();
  } catch (error) {
    if (signal.aborted && !(error instanceof CliFailure)) {
      throw cliError("context canceled");
    }
    throw error instanceof RecipeError ? sessionExpired() : error;
  } finally {
    await session[Symbol.asyncDispose]();
  }
}
