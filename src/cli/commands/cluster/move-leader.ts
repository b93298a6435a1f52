/** `move-leader`: finds the leader among the endpoints and makes it transfer its leadership. */
import type { CallOptions, Maintenance } from "../../../client/index.js";
import type { CommandSpec } from "../../command.js";
import { badArguments, failureText, onlyArgument } from "../../failure.js";
import type { Session } from "../../session.js";
import { findMember, memberArgument } from "./member-id.js";

export const moveLeaderCommand: CommandSpec = {
  use: `move-leader ${memberArgument}`,
  async run(context) {
    const text = onlyArgument(context.positional, "move-leader command needs 1 argument");
    const session = await context.session();
    const clock = session.startClock();
    const target = await findMember(session, text, clock());
    const { maintenance, leader } = await findLeader(session, clock);
    const response = await maintenance.moveLeader(target, clock());
    session.printer.print({ kind: "moveLeader", leader, target, response });
  },
};

/** Asks all endpoints at once, so that a dead one does not use up the time. Errors: CliFailure if none of them is the leader. */
async function findLeader(
  session: Session,
  clock: () => CallOptions,
): Promise<{ readonly maintenance: Maintenance; readonly leader: bigint }> {
  const problems: string[] = [];
  const asked = session.endpoints.map(async (endpoint) => {
    const { maintenance } = session.client([endpoint]);
    const { header, leader } = await maintenance.status(clock()).catch((error: unknown) => {
      problems.push(`; ${endpoint}: ${failureText(error)}`);
      throw error;
    });
    if (header?.memberId !== leader) throw new Error("another member leads");
    return { maintenance, leader };
  });
  return Promise.any(asked).catch(() => {
    const given = session.endpoints.join(" ");
    throw badArguments(`no leader endpoint given at [${given}]${problems.sort().join("")}`);
  });
}
