/** `quorate service` on a real etcd, as a user runs it. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createReadStream, existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { Services } from "../../src/client/recipes/index.js";
import { serviceFolder } from "../../src/fleet/rules/instances.js";
import { startProxy } from "../client/breaking-proxy.js";
import { etcdVersion, startEtcd } from "../client/real-etcd.js";
import { type Outcome, type RunOptions, run } from "../support/fakes/fake-host.js";
import { listenOnLoopback } from "../support/network/ports.js";
import { makeTempDir } from "../support/temp-dir.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const reason = etcdVersion === undefined ? " (skipped: no etcd here)" : "";
const quorate = (argv: readonly string[], options: RunOptions = {}): Promise<Outcome> =>
  run(["service", ...argv], { program: "quorate", ...options });

test.each([
  [["register", "shop"], "service register command needs 2 arguments, the name and host:port"],
  [["register", "shop", "10.0.0.7"], 'address "10.0.0.7": the port is missing, write host:port'],
  [["register", "shop", "a:1", "--check=x", "--check-http=y"], "choose one of --check and --check-http"],
  [
    ["register", "shop", "a:1", "--check-http=a:1/health"],
    '--check-http "a:1/health" is no URL that starts with http:// or https://',
  ],
  [["register", "shop", "a:1", "--check-interval=0s"], "--check-interval must be longer than 0"],
  [["register", "shop", "a:1", "--ttl=0"], "--ttl must be at least 1 second"],
  [
    ["register", "shop", "a:1", "--check-tcp=a"],
    '--check-tcp: address "a": the port is missing, write host:port',
  ],
  [
    ["register", "shop", "a:1", "--check-http=http://u:secret@a/"],
    "--check-http takes no user and password in its URL; use --check with curl",
  ],
  [["register", "shop", "a:1", "--check-failures=0"], "--check-failures must be at least 1"],
  [["register", "shop", "a:1", "--weight=65536"], "--weight must be at most 65535"],
  [["register", "shop", "a:1", "--machine="], "--machine needs a name of 1 to 256 characters"],
  [["list", "--formats=consul"], 'there is no format "consul", only grpc, dns, registrator'],
  [["resolve"], "service resolve command needs 1 argument, the name of the service"],
  [["watch", "a", "b"], "service watch command needs 1 argument, the name of the service"],
])("%j fails before it connects: %s", async (argv, message) => {
  const outcome = await quorate([...argv, "--endpoints=127.0.0.1:1"]);
  expect(outcome).toMatchObject({ exitCode: 128, error: `Error: ${message}\n` });
});

describe.skipIf(etcdVersion === undefined)(`quorate service${reason}`, () => {
  const etcd = forAllTests(startEtcd, "stop");
  const client = forAllTests(() => connect({ endpoints: [etcd.endpoint] }), "close");

  const at = (): string => `--endpoints=${etcd.endpoint}`;

  /** Runs `register` until the service has no address any more, or until `stop`. */
  function register(argv: readonly string[]) {
    const stop = new AbortController();
    const ended = quorate(["register", ...argv, at()], { interrupt: stop.signal });
    return { stop: () => stop.abort(), ended };
  }

  /** Resolves when the service has these addresses. */
  async function untilAt(name: string, ...addresses: readonly string[]): Promise<void> {
    for await (const instances of new Services(client).watch(name)) {
      if (instances.map(({ address }) => address).join() === addresses.join()) return;
    }
  }

  test("register, list, resolve and watch, until the signal that ends them", async () => {
    const [first, second] = [register(["shop", "10.0.0.7:80"]), register(["shop", "10.0.0.8:80"])];
    await untilAt("shop", "10.0.0.7:80", "10.0.0.8:80");
    const printed = async (...argv: string[]): Promise<string> =>
      (await quorate([...argv, at()])).out.toString();
    expect(await printed("list")).toBe("shop 10.0.0.7:80\nshop 10.0.0.8:80\n");
    expect(await printed("resolve", "shop")).toBe("10.0.0.7:80\n10.0.0.8:80\n");
    expect(await printed("list", "-w", "table")).toContain("│ shop │ 10.0.0.7:80 │");
    const instance = { host: "10.0.0.7", port: 80, address: "10.0.0.7:80" };
    const other = { host: "10.0.0.8", port: 80, address: "10.0.0.8:80" };
    const service = { name: "shop", instances: [instance, other] };
    expect(JSON.parse(await printed("list", "-w", "json"))).toMatchObject({ services: [service] });
    expect(JSON.parse(await printed("resolve", "shop", "-w", "json"))).toEqual(service);

    const stop = new AbortController();
    const watching = quorate(["watch", "shop", at()], {
      interrupt: stop.signal,
      onOut(text) {
        if (text.startsWith("10.0.0.7")) second.stop();
        if (text === "10.0.0.7:80\n") first.stop();
        if (text === "\n") stop.abort();
      },
    });
    const { exitCode, out } = await watching;
    expect([exitCode, out.toString()]).toEqual([0, "10.0.0.7:80 10.0.0.8:80\n10.0.0.7:80\n\n"]);
    expect(await first.ended).toMatchObject({ exitCode: 0, error: "" });
    expect((await second.ended).out.toString()).toBe("shop is at 10.0.0.8:80\n");
    const gone = await quorate(["resolve", "shop", at()]);
    expect(gone).toMatchObject({ exitCode: 1, error: 'Error: service "shop" has no address\n' });
  });

  test("register waits for a store that starts later", async () => {
    using late = await startProxy(etcd.endpoint);
    late.pause();
    const stop = new AbortController();
    const store = [`--endpoints=${late.endpoint}`, "--command-timeout=100ms"];
    const { promise: said, resolve: hasSaid } = Promise.withResolvers<string>();
    const options = { interrupt: stop.signal, onError: hasSaid };
    const ended = quorate(["register", "late", "10.0.0.7:80", ...store], options);
    expect(await said).toMatch(/^Waiting for a member: /);
    late.resume();
    await untilAt("late", "10.0.0.7:80");
    stop.abort();
    expect(await ended).toMatchObject({
      exitCode: 0,
      error: expect.stringMatching(/^Waiting for a member: /),
    });
  });

  test("register ends at a signal while it waits for the store", async () => {
    const stop = new AbortController();
    const options = { interrupt: stop.signal, onError: () => stop.abort() };
    const outcome = await quorate(["register", "never", "10.0.0.7:80", "--endpoints=127.0.0.1:1"], options);
    expect(outcome).toMatchObject({ exitCode: 0 });
  });

  test("a service is found while its HTTP check passes", async () => {
    let status = 503;
    const server = createServer((_, response) => response.writeHead(status).end());
    const port = await listenOnLoopback(server);
    const address = `127.0.0.1:${port}`;
    const url = `http://${address}/health`;
    const running = register(["web", address, `--check-http=${url}`, "--check-interval=20ms"]);
    status = 204;
    await untilAt("web", address);
    status = 500;
    await untilAt("web");
    running.stop();
    const { exitCode, error } = await running.ended;
    expect([exitCode, error]).toEqual([0, expect.stringContaining("check failed: HTTP status 500\n")]);
    await new Promise((resolve) => server.close(resolve));
  });

  test("a service is found, with its details, while it accepts connections", async () => {
    const server = createServer();
    const address = `127.0.0.1:${await listenOnLoopback(server)}`;
    const details = ["--weight=20", "--priority=5", '--metadata={"zone":"a"}'];
    const running = register(["db", address, `--check-tcp=${address}`, "--check-interval=20ms", ...details]);
    await untilAt("db", address);
    expect(await new Services(client).resolve("db")).toMatchObject([
      { weight: 20, priority: 5, metadata: { zone: "a" } },
    ]);
    server.close();
    await expect
      .poll(async () => String((await quorate(["list", "db", at()])).out))
      .toMatch(/ unhealthy on .*: check failed: connect ECONN/);
    running.stop();
    await running.ended;
  });

  test("a command may write to /dev/stderr, and leave a process behind", async () => {
    await using directory = await makeTempDir("check");
    const pipe = join(directory.path, "pipe");
    execFileSync("mkfifo", [pipe]);
    const check = `--check=set -e; echo checking >/dev/stderr; { read line <${pipe}; echo late; echo done >${pipe}2; } &`;
    const running = register([
      "old",
      "10.0.0.9:1",
      check,
      "--check-interval=1h",
      "--check-timeout=1h",
      "--min-healthy=2",
    ]);
    await untilAt("old", "10.0.0.9:1");
    await writeFile(pipe, "\n");
    await expect.poll(() => existsSync(`${pipe}2`)).toBe(true);
    expect(String((await client.kv.get(serviceFolder("old"), { prefix: true })).kvs[0]?.value)).toContain(
      '"minimum":2',
    );
    running.stop();
    await running.ended;
  });

  test("the reason has the end of a command's output, as text", async () => {
    const running = register(["loud", "10.0.0.9:1", "--check=seq 100000; printf '\\033[31mfull'; exit 3"]);
    const listed = async () => String((await quorate(["list", "loud", at()])).out);
    await expect.poll(listed).toMatch(/^loud .{1,600}100000\\x0a\\x1b\[31mfull\n$/);
    expect(await listed()).toContain("check failed: exit status 3: ");
    running.stop();
    expect((await running.ended).error).not.toContain("\x1b");
  });

  test("a service is found while its command succeeds, and a command that hangs is killed", async () => {
    await using directory = await makeTempDir("check");
    const [healthy, pipe] = [join(directory.path, "healthy"), join(directory.path, "pipe")];
    await writeFile(healthy, "");
    execFileSync("mkfifo", [pipe]);
    // The pipe ends when the last process that writes to it is gone.
    const hangingEnded = once(createReadStream(pipe).resume(), "end");
    const command = `test -e ${healthy} || { sleep 600 > ${pipe} & wait; }`;
    const limits = ["--check-interval=20ms", "--check-timeout=2s"];
    const running = register(["job", "10.0.0.9:1", `--check=${command}`, ...limits]);
    await untilAt("job", "10.0.0.9:1");
    await rm(healthy);
    await untilAt("job");
    await hangingEnded;
    running.stop();
    expect((await running.ended).error).toContain("the check took longer than 2000 ms");
  });
});
