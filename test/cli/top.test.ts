import { spawn } from "node:child_process";
import { createServer } from "node:net";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { quorateRelease } from "../../src/base/etcd/release.js";
import { parseArguments } from "../../src/base/flags/arguments.js";
import { globalFlags } from "../../src/cli/global-flags.js";
import type { CliHost } from "../../src/cli/host.js";
import { openSession } from "../../src/cli/session.js";
import { startCluster, startServer, type TestServer } from "../../src/embedded/testing.js";
import { type Outcome, run } from "../support/fakes/fake-host.js";
import { freePorts, listenOnLoopback } from "../support/network/ports.js";
import { repositoryRoot } from "../support/processes/server-binary.js";

test("top shows each member that answers, also without a majority, and names the others", async () => {
  // Otherwise a change of the members is refused in the first seconds.
  await using cluster = await startCluster({ flags: { strictReconfigCheck: false } });
  const [first, second, third] = cluster.members;
  await first!.client().kv.put("a", "1");
  const top = async (): Promise<string> => {
    const argv = ["top", "--once", `--endpoints=${first!.endpoint}`];
    return (await run(argv, { program: "quorate" })).out.toString();
  };
  const whole = await top();
  expect(whole).toContain("All members answer. Nothing is wrong.");
  expect(whole).toContain("Revision 2\n");
  expect(whole.match(/leader|follower/g)?.sort()).toEqual(["follower", "follower", "leader"]);
  await first!.client().cluster.memberAdd(["http://127.0.0.1:1"], { learner: true });
  await Promise.all([second!.kill(), third!.kill()]);
  // It notices that after an election timeout.
  await expect.poll(top).toContain("! No leader answers");
  const part = await top();
  expect(part).toContain(`Also: ${second!.name} does not answer`);
  const roles = part.match(/no answer|unstarted │|follower/g);
  expect(roles?.sort()).toEqual(["follower", "no answer", "no answer", "unstarted │"]);
});

test("why answers at a learner too, which refuses etcd's call for the list of members", async () => {
  const [first, second] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flagsOf = (name: string, url: string) => ({
    name,
    listenPeerUrls: url,
    initialAdvertisePeerUrls: url,
  });
  await using leader = await startServer({ ...flagsOf("m1", first!), initialCluster: `m1=${first}` });
  await leader.client().cluster.memberAdd([second!], { learner: true });
  await using learner = await startServer({
    ...flagsOf("m2", second!),
    ...{ initialCluster: `m1=${first},m2=${second}`, initialClusterState: "existing" },
  });
  const quorate = async (command: string, ...servers: readonly TestServer[]): Promise<string> => {
    const endpoints = servers.map(({ endpoint }) => endpoint).join();
    const { out, error } = await run([command, `--endpoints=${endpoints}`], { program: "quorate" });
    return out.toString() + error;
  };
  // It names itself in the list of members once it has joined.
  await expect.poll(() => quorate("top", leader)).toMatch(/│ +m2 │ +learner/);
  expect(await quorate("why", leader)).toMatch(/^All members answer. Nothing is wrong.\n/);
  expect(await quorate("why", learner, leader)).toMatch(/^All members answer. Nothing is wrong.\n/);
  expect(await quorate("why", learner)).toMatch(/^All members answer. Nothing is wrong.\n/);
});

test("into a pipe, top prints one table, or one after the other with --interval", async () => {
  await using cluster = await startCluster({ members: 1 });
  const argv = ["top", `--endpoints=${cluster.members[0]!.endpoint}`];
  const once = await run(argv, { program: "quorate" });
  expect(once).toMatchObject({ exitCode: 0, error: "" });
  expect(once.out.toString().match(/│ +m1 │/g)).toHaveLength(1);
  expect(once.out).not.toContain("\x1b");
  const stop = new AbortController();
  let tables = 0;
  const repeated = await run([...argv, "--interval=200ms"], {
    program: "quorate",
    interrupt: stop.signal,
    onOut: () => ++tables === 3 && stop.abort(),
  });
  expect(repeated).toMatchObject({ exitCode: 0, error: "" });
});

/** A terminal in which `top` runs. Keys can be typed, and text awaited that stands on the screen. */
class FakeTerminal {
  screen = "";
  isRaw = false;
  private readonly typed = new PassThrough();
  private changed = () => {};

  start(argv: readonly string[], environment: Readonly<Record<string, string>> = {}): Promise<Outcome> {
    return run(["top", "--interval=200ms", ...argv], {
      program: "quorate",
      environment,
      stdin: this.typed,
      inputIsTerminal: true,
      screen: { columns: 100, rows: 30, onResize: () => () => {} },
      onShowTyping: (visible) => {
        this.isRaw = !visible;
      },
      onOut: (text) => {
        this.screen = text;
        this.changed();
      },
    });
  }

  type(keys: string): void {
    this.typed.write(keys);
  }

  async shows(...texts: readonly string[]): Promise<void> {
    while (!texts.every((text) => this.screen.includes(text)))
      await new Promise<void>((resolve) => {
        this.changed = resolve;
      });
  }
}

test("in a terminal, top shows rates and busy names, opens a member, and leaves the terminal as it was", async () => {
  await using cluster = await startCluster({ members: 1 });
  const [member] = cluster.members;
  const terminal = new FakeTerminal();
  const ended = terminal.start([`--endpoints=${member!.endpoint}`], { NO_COLOR: "1" });
  await terminal.shows("1 of 1 members answer", "reads/s");
  const client = member!.client();
  for (let at = 0; !terminal.screen.includes("/jobs/"); at++) await client.kv.put(`/jobs/${at}`, "");
  expect(terminal.screen).toMatch(/p99 [\d.]+ ms/);
  terminal.type("\r");
  await terminal.shows(`quorate ${quorateRelease()}`, "API         ", "disk syncs");
  terminal.type("?");
  await terminal.shows("Columns");
  // Without colours: only codes for bold, dim and reversed text.
  expect(terminal.screen).toContain("\x1b[1m");
  expect(terminal.screen).not.toMatch(/\[[\d;]*3\dm/);
  expect(terminal.isRaw).toBe(true);
  terminal.type("q");
  expect(await ended).toMatchObject({ exitCode: 0, error: "" });
  expect(terminal.isRaw).toBe(false);
  expect(terminal.screen).toBe("\x1b[?7h\x1b[?25h\x1b[?1049l");
});

test("Ctrl-C ends top in a real terminal, which then shows what it did before", async () => {
  const command = `${join(repositoryRoot, "bin/quorate")} top --endpoints=127.0.0.1:1; stty -a`;
  const terminal = spawn("script", ["-qec", command, "/dev/null"], {
    env: { ...process.env, TERM: "xterm" },
  });
  let text = "";
  for await (const part of terminal.stdout) {
    if (!text.includes("No endpoint") && String(text + part).includes("No endpoint"))
      terminal.stdin.write("\x03");
    text += part;
  }
  expect(text.indexOf("\x1b[?1049l")).toBeGreaterThan(text.indexOf("\x1b[?1049h"));
  expect(text).toMatch(/ icanon .* echo /s);
});

// An interrupt is the usual end of `top`. But status 0 of `why` says that nothing is wrong.
test.each([
  ["top", 0],
  ["why", 5],
])("%s exits with status %i when it is interrupted while no member answers", async (command, exitCode) => {
  const interrupted = new AbortController();
  const silent = createServer(() => interrupted.abort());
  const port = await listenOnLoopback(silent);
  const argv = [command, `--endpoints=127.0.0.1:${port}`, "--command-timeout=10m"];
  const outcome = await run(argv, { program: "quorate", interrupt: interrupted.signal });
  expect(outcome).toMatchObject({ exitCode, error: "" });
  silent.close();
});

test("top can run for days: it connects once to each member", async () => {
  const host = { environment: {}, out() {}, error() {} } as Partial<CliHost> as CliHost;
  const session = await openSession(parseArguments(globalFlags, []).flags, host);
  // Each answer of the cluster has a new list of the same URLs.
  expect(session.client(["127.0.0.1:1"])).toBe(session.client(["127.0.0.1:1"]));
  expect(session.client(["127.0.0.1:1"])).not.toBe(session.client(["127.0.0.1:2"]));
  await session.close();
});
