/** If this fails, a slow cluster is a stopped one: its members time out each other's TLS handshakes, and elect nobody. */
import { fileURLToPath } from "node:url";
import { test } from "vitest";
import { routesOf } from "../../cluster-test/degradations.js";
import { Links, memberRelaysOption } from "../../cluster-test/mix/links.js";
import { Victims } from "../../cluster-test/victims.js";
import { clientEndpoint } from "../support/cluster.js";
import { requireOurBinary } from "../support/server-binary.js";

/** The members' clocks run five times as fast, so a turn takes three seconds for them. */
const slowness = ["QUORATE_CLOCK_RATE=5", "QUORATE_TURN_MS=600"];
const preloaded = ["../support/slow-turns.mjs", "../../cluster-test/mix/skewed-clock.mjs"]
  .map((path) => `--import=${fileURLToPath(new URL(path, import.meta.url))}`)
  .join(" ");

test("five members with TLS connect and elect a leader, although each turn of their event loops takes seconds", async () => {
  let links!: Links;
  const victims = await Victims.start(requireOurBinary(), {
    count: 5,
    extraArgs: [],
    withTls: true,
    behindRelays: true,
    async ground({ members }) {
      links = await Links.open(members);
      return {
        endpoint: clientEndpoint,
        command: (member, path, args) => [
          ...["env", `NODE_OPTIONS=${memberRelaysOption} ${preloaded}`, ...slowness],
          ...[`QUORATE_RELAYS=${links.relaysOf(members.indexOf(member))}`, path, ...args],
        ],
        remove: async () => links.close(),
      };
    },
  });
  try {
    const all = [...victims.endpoints.keys()];
    /** Resolves when each member has logged `count` more lines with this text. */
    const logged = (text: string, count: number): Promise<unknown> =>
      Promise.all(
        all.map((at) => {
          const { stderr } = victims.process(at);
          const seen = (): number => stderr.lines.filter((line) => line.includes(text)).length;
          const wanted = seen() + count;
          return stderr.waitFor(text, () => seen() >= wanted);
        }),
      );
    const disconnected = Promise.all([logged("peer became inactive", 4), logged("lost leader", 1)]);
    const heal = links.cut(all.flatMap((at) => routesOf(victims, at)));
    await disconnected;
    const recovered = Promise.all([logged("peer became active", 4), logged("elected leader", 1)]);
    for (const at of all) victims.signal(at, "SIGWINCH");
    links.resetConnections();
    heal();
    await recovered;
  } finally {
    await victims.destroy();
  }
});
