/** If this fails, a slow cluster is a stopped one: its members time out each other's TLS handshakes, and elect nobody. */
import { fileURLToPath } from "node:url";
import { test } from "vitest";
import { routesOf } from "../../cluster-test/faults/degradations.js";
import { Links, memberRelaysOption } from "../../cluster-test/faults/network/links.js";
import { patienceMs } from "../support/patience.js";
import type { LineLog } from "../support/processes/line-log.js";
import { ProcessCluster } from "../support/processes/process-cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { within } from "../support/within.js";

/** The members' clocks run fifteen times as fast, so a turn takes three seconds for them. */
const slowness = ["QUORATE_CLOCK_RATE=15", "QUORATE_TURN_MS=200"];
const preloaded = `--import=${fileURLToPath(new URL("../support/processes/slow-turns.mjs", import.meta.url))}`;
/** The cut lasts so many election timeouts. Members that dial faster than they accept then have a queue that never drains. */
const electionsInCut = 10;

test("five members with TLS connect and elect a leader, although each turn of their event loops takes seconds", async () => {
  let links!: Links;
  await using cluster = await ProcessCluster.start(requireOurBinary(), {
    count: 5,
    tls: "renewable",
    behindRelays: true,
    async environment({ members }) {
      links = await Links.open(members);
      return {
        command: (member, path, args) => [
          ...["env", `NODE_OPTIONS=${memberRelaysOption} ${preloaded}`, ...slowness],
          ...[`QUORATE_RELAYS=${links.relaysOf(members.indexOf(member))}`, path, ...args],
        ],
        remove: async () => links.close(),
      };
    },
  });
  const all = [...cluster.endpoints.keys()];
  const logs = all.map((at) => cluster.process(at).stderr);
  const count = ({ lines }: LineLog, text: string): number =>
    lines.filter((line) => line.includes(text)).length;
  // At the cut, a link may not stand yet, or a member may be between two leaders. So no number of new lines is awaited here.
  const isAlone = (log: LineLog): boolean =>
    count(log, "peer became active") === count(log, "peer became inactive") &&
    count(log, "elected leader") === count(log, "lost leader");
  const heal = links.cut(all.flatMap((at) => routesOf(cluster, at)));
  await Promise.all(logs.map((log) => log.waitFor("losing all peers", () => isAlone(log))));
  /** Resolves when each member has logged `more` further lines with this text. */
  const logged = (text: string, more: number): Promise<unknown> =>
    Promise.all(
      logs.map((log) => {
        const wanted = count(log, text) + more;
        const seen = log.waitFor(text, () => count(log, text) >= wanted);
        return within(patienceMs, text, seen);
      }),
    );
  for (const at of all) cluster.signal(at, "SIGWINCH");
  await logged("starts a new election", electionsInCut);
  const recovered = Promise.all([logged("peer became active", 4), logged("elected leader", 1)]);
  links.resetConnections();
  heal();
  await recovered;
});
