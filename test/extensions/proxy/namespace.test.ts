/** `--namespace` and `--resolver-prefix`, with Go's client and etcdctl. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../../support/fakes/fake-host.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { findProgram, requireOurBinary } from "../../support/processes/server-binary.js";
import { goTestBinary } from "../../support/tools/interop-clients.js";
import { ask, type RunningProxy, startProxy } from "./start-proxy.js";

let cluster: ProcessCluster;
let proxies: readonly RunningProxy[];
/** For etcdctl. */
let atMember: readonly string[];
let atProxy: readonly string[];

beforeAll(async () => {
  const extraArgs = ["--watch-progress-notify-interval=500ms"];
  cluster = await ProcessCluster.start(requireOurBinary(), { count: 1, extraArgs });
  const flags = [`--endpoints=${cluster.endpoints[0]}`, "--namespace=app/"];
  const register = [...flags, "--resolver-prefix=proxies", "--resolver-ttl=60"];
  proxies = await Promise.all([
    startProxy(["--advertise-client-url=10.0.0.1:1", ...register]),
    startProxy(["--advertise-client-url=10.0.0.2:1", ...register]),
  ]);
  atMember = [`--endpoints=${cluster.endpoints[0]}`];
  atProxy = [`--endpoints=${proxies[0]!.endpoint}`];
});
afterAll(async () => {
  await Promise.all((proxies ?? []).map((proxy) => proxy.process.kill()));
  await cluster?.destroy();
});

test("clients do not see the prefix of their keys, nor keys outside of it", async () => {
  await ask(atMember, ["put", "app0", "outside"]);
  await ask(atMember, ["put", "ap", "outside"]);
  await ask(atProxy, ["put", "z", "1"]);
  expect(await ask(atMember, ["get", "app/z"])).toBe("app/z\n1\n");
  for (const range of [
    ["", "--prefix"],
    ["a", "--from-key"],
    ["a", "z"],
  ]) {
    expect(await ask(atProxy, ["get", ...range, "--keys-only"])).not.toContain("ap");
  }
  expect(await ask(atProxy, ["del", "z", "--from-key", "--prev-kv"])).toBe("1\nz\n1\n");
  expect(await ask(atMember, ["get", "app0", "b", "--keys-only"])).toBe("app0\n\n");
});

test("size and undelete see the namespace alone", async () => {
  const quorate = (...argv: readonly string[]) => run([...argv, ...atProxy], { program: "quorate" });
  await ask(atMember, ["put", "other/a", "outside"]);
  await ask(atProxy, ["put", "folder/a", "1"]);
  await ask(atProxy, ["put", "b", "1"]);
  const namesIn = async (...argv: readonly string[]): Promise<readonly string[]> => {
    const { entries } = JSON.parse((await quorate("size", ...argv, "-w", "json")).out.toString());
    return entries.map(({ name }: { name: string }) => name);
  };
  expect(await namesIn()).toEqual(expect.arrayContaining(["folder/", "b"]));
  expect(await namesIn()).not.toContain("other/");
  expect(await namesIn("folder/")).toEqual(["folder/a"]);
  await ask(atProxy, ["del", "b"]);
  expect((await quorate("undelete", "b")).out.toString()).toMatch(/^b is back/);
  expect(await ask(atMember, ["get", "app/b"])).toBe("app/b\n1\n");
});

test("the proxies are the members that clients see, until they stop", async () => {
  const list = (): Promise<string> => ask(atProxy, ["member", "list"]);
  await expect.poll(list).toMatch(/10\.0\.0\.1:1,.*\n.*10\.0\.0\.2:1,/);
  await proxies[1]!.process.stop(30_000);
  expect(await list()).not.toContain("10.0.0.2:1");
});

test.skipIf(findProgram("go") === undefined)(
  "Go's client reads, watches, locks and elects in the namespace as at a member",
  async () => {
    const run = ["-test.run", "^Test(Txn|Mutex|Lock|Election|WatchOf|WatchWith|WatchIds)"];
    const { code, stdout } = await runToEnd(await goTestBinary(), run, {
      env: {
        QUORATE_COMPAT_ENDPOINTS: proxies[0]!.endpoint,
        QUORATE_COMPAT_VERSION: requireOurBinary().version,
      },
    });
    expect(code, stdout).toBe(0);
  },
);
