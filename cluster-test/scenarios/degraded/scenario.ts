/** `npm run cluster-test -- degraded`: what clients feel while a minority of the members is degraded, beside etcd. */
import { alignedLines } from "../../../src/cli/printers/rows.js";
import { deferred } from "../../../test/support/cleanup.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { GoClients } from "../../clients/go-client.js";
import { CannotRun, skipIf } from "../../cluster/prerequisites.js";
import { ours, serversOf } from "../../cluster/programs.js";
import { straceRefusal } from "../../faults/degradations.js";
import type { Scenario, ScenarioContext } from "../scenario.js";
import { type ClientKind, clientKinds, goLibrary, jsonLibrary, ownLibrary } from "./clients.js";
import { describeFigures, feltMs, missesOf } from "./figures.js";
import { measure, type Variant } from "./measure.js";
import { type Row, rowsNamed, scaled, type Target, targetSeconds } from "./rows.js";

/** A healthy cluster on a quiet machine stays well below this share of felt requests. */
const noisyPercent = 5;

export const degraded: Scenario = {
  name: "degraded",
  about:
    "a member has a slow or stalled disk, is starved, cut off, frozen or killed: clients hardly notice, and keep their leases",
  run: async (context) => {
    const {
      members = 3,
      seconds = targetSeconds,
      secure,
      oneEndpoint,
      faults = [""],
      programs = [ours, "etcd"],
    } = context;
    if (members !== 3 && members !== 5) throw new Error(`--members must be 3 or 5, not ${members}`);
    const client = clientKinds.find((kind) => kind === (context.client ?? "go"));
    if (client === undefined) throw new Error(`--client must be one of ${clientKinds.join(", ")}`);
    const all = rowsNamed(faults).map((row) => ({ client, ...row }));
    // A row that names its client replaces the same row without a target.
    const rows = [...new Map(all.map((row) => [`${row.name} ${row.client}`, row])).values()];
    if (rows.some(({ needs }) => needs === "strace")) skipIf(straceRefusal());
    const go = await GoClients.start();
    await using _go = deferred(() => go?.stop());
    if (go === undefined && client === "go") throw new CannotRun("go is not in PATH");
    const servers = await serversOf(programs, context.binary);
    return await measureAll(rows, servers, { members, seconds, secure, oneEndpoint }, { ...context, go });
  },
};

type ClientRow = Row & { readonly client: ClientKind };

/** Prints the table. Throws if quorate misses a target. */
async function measureAll(
  rows: readonly ClientRow[],
  servers: ReadonlyMap<string, ServerBinary>,
  variant: Variant,
  { log, go }: Pick<ScenarioContext, "log"> & { readonly go: GoClients | undefined },
): Promise<object> {
  const libraries = { go: go && goLibrary(go), json: jsonLibrary, quorate: ownLibrary };
  const table: string[][] = [];
  const misses: string[] = [];
  for (const row of rows) {
    const target = targetOf(row, variant);
    const cells: string[] = [];
    for (const [program, binary] of servers) {
      const figures = await measure(binary, row, libraries[row.client]!, variant);
      cells.push(describeFigures(figures));
      log(`${row.name}, client ${row.client}, ${program}: ${cells.at(-1)}`);
      if (figures.feltBefore > noisyPercent)
        log("this machine is too busy: that share of felt requests says little");
      if (program === ours && target !== undefined)
        misses.push(...missesOf(figures, target).map((miss) => `${row.name}: ${miss}`));
    }
    table.push([row.name, row.client, ...cells, target === undefined ? "none" : describeFigures(target)]);
  }
  log(`requests felt (failed, or slower than ${feltMs} ms) / failed, and the longest time without a write:`);
  const header = ["fault", "client", ...servers.keys(), "target"];
  for (const line of alignedLines({ header, rows: table })) log(line);
  if (misses.length > 0) throw new Error(`targets were missed:\n${misses.join("\n")}`);
  return { rows: rows.length, ...variant };
}

/** A client cannot be redirected if it knows one endpoint, or speaks plain HTTP. Only forwarding helps it, or a refused connection. */
function targetOf(
  { target, canForward, client }: ClientRow,
  { oneEndpoint, seconds }: Variant,
): Target | undefined {
  const needsRedirect = oneEndpoint || (client === "json" && target?.writeGapMs === undefined);
  return target === undefined || (needsRedirect && !canForward) ? undefined : scaled(target, seconds);
}
