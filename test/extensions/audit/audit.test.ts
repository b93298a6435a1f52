/** The audit log of a running member, and the command that searches it. If these fail, nobody knows who changed a key. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import {
  type AuthOptions,
  compare,
  connect,
  del,
  put,
  type QuorateClient,
} from "../../../src/client/index.js";
import type { AuditLine } from "../../../src/extensions/audit/line.js";
import { postJson } from "../../support/clients/http-post.js";
import { run } from "../../support/fakes/fake-host.js";
import { planCluster, startMember } from "../../support/processes/cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { forAllTests } from "../../support/vitest/fixtures.js";

let path: string;
let lines: readonly AuditLine[];

/** Calls that the log should have, and some that it should not have. */
async function useMember(clientOf: (auth?: AuthOptions) => QuorateClient, url: string): Promise<void> {
  const anybody = clientOf();
  await anybody.auth.userAdd("root", { password: "r" });
  await anybody.auth.userGrantRole("root", "root");
  await anybody.auth.userAdd("ann", { password: "a" });
  await anybody.auth.roleAdd("app");
  await anybody.auth.roleGrantPermission("app", "readwrite", "app/", { prefix: true });
  await anybody.auth.userGrantRole("ann", "app");
  await anybody.auth.enable();
  const ann = clientOf({ user: "ann", password: "a" });
  await changeKeys(ann);
  await useLeases(ann);
  await expect(ann.kv.get("b")).rejects.toThrow("permission denied");
  await expect(ann.kv.put("b", "value")).rejects.toThrow("permission denied");
  const stranger = clientOf({ user: "ann", password: "wrong" });
  await expect(stranger.kv.get("b")).rejects.toThrow("authentication failed");
  expect(await postJson(`${url}/v3/kv/put`, { key: "Yg==" })).toMatchObject({ status: 400 });
}

async function changeKeys({ kv }: QuorateClient): Promise<void> {
  await kv.put("app/a", "value");
  await kv.get("app/a");
  await kv.put("app/a key of more than 20 bytes", "value");
  await kv.put(Buffer.from("app/\xff", "latin1"), "value");
  await kv.delete("app/none");
  const isNew = compare("app/a", "version", "=", 0);
  const changes = [put("app/else", "value"), del("app/none")];
  await kv
    .txn()
    .if(isNew)
    .then(put("app/then", "value"))
    .else(...changes)
    .commit();
  await kv.txn().if(isNew).then(put("app/then", "value")).commit();
  await kv.delete("app/a", { prefix: true });
}

async function useLeases(ann: QuorateClient): Promise<void> {
  await using watcher = ann.watch("app/l", { prefix: true });
  await watcher.ready();
  const batches = watcher[Symbol.asyncIterator]();
  const next = async (type: "put" | "delete", key: string): Promise<void> => {
    while (true) {
      const { value } = await batches.next();
      const events = value?.events ?? [];
      if (events.some((event) => event.type === type && String(event.kv.key) === key)) return;
    }
  };
  await ann.leases.grant(1, { id: 4 });
  await ann.kv.put("app/leased", "value", { lease: 4 });
  await next("delete", "app/leased");

  for (const id of [5, 6]) await ann.leases.grant(60, { id });
  const { key } = await ann.lockService.lock("app/l", 5);
  const leaving = new AbortController();
  const waiting = ann.lockService.lock("app/l", 6, { signal: leaving.signal });
  await next("put", "app/l/6");
  leaving.abort();
  await expect(waiting).rejects.toThrow();
  await next("delete", "app/l/6");
  await ann.lockService.unlock(key);
  const { leader } = await ann.electionService.campaign("app/e", 5, "value");
  await ann.electionService.proclaim(leader!, "another value");
  await ann.leases.revoke(5n);
}

const plan = forAllTests(() => planCluster(1), Symbol.asyncDispose);
beforeAll(async () => {
  path = join(plan.directory.path, "audit.log");
  const extraArgs = ["--audit-log", path, "--audit-log-key-bytes", "20"];
  // Leases may then be as short as a second.
  extraArgs.push("--heartbeat-interval", "10", "--election-timeout", "100", "--bcrypt-cost", "4");
  const member = startMember(requireOurBinary(), plan.members[0]!, { members: plan.members, extraArgs });
  await member.healthy();
  const clients: QuorateClient[] = [];
  await useMember((auth) => {
    clients.push(connect({ endpoints: [member.endpoint], learnEndpoints: false, auth }));
    return clients.at(-1)!;
  }, member.url(""));
  await Promise.all(clients.map((client) => client.close()));
  await member.stop();
  lines = readFileSync(path, "utf8")
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
});

/** What the lines say, without what each has. */
function told(ofCalls: RegExp): readonly unknown[] {
  return lines
    .filter(({ call }) => ofCalls.test(call))
    .map(({ time: _time, from: _from, way: _way, call, ...rest }) => [call.split("/")[2], rest]);
}

describe("the audit log says who did what", () => {
  const user = "ann";

  test("for each change of a key, with the revision that it made, and the branch of a transaction that ran", () => {
    const isChange = (line: unknown): boolean => !JSON.stringify(line).includes("error");
    expect(told(/KV/).filter(isChange)).toEqual([
      ["Put", { user, keys: ["app/a"], revision: 2 }],
      ["Put", { user, keys: [{ startsWith: "app/a key of more th" }], revision: 3 }],
      ["Put", { user, keys: [{ base64: "YXBwL/8=" }], revision: 4 }],
      ["Txn", { user, keys: ["app/else"], revision: 5 }],
      ["DeleteRange", { user, keys: [{ from: "app/a", to: "app/b" }], revision: 6 }],
      ["Put", { user, keys: ["app/leased"], revision: 7 }],
      // The member takes back the place of a client that has gone.
      ["Txn", { keys: ["app/l/6"], revision: 11 }],
    ]);
  });

  test("for the keys of leases, locks and elections", () => {
    expect(told(/Lease|Lock|Election/)).toEqual([
      ["LeaseGrant", { user, about: { ID: "4" } }],
      // The lease has ended by itself.
      ["LeaseRevoke", { about: { ID: "4" }, keys: ["app/leased"], revision: 8 }],
      ["LeaseGrant", { user, about: { ID: "5" } }],
      ["LeaseGrant", { user, about: { ID: "6" } }],
      ["Lock", { user, keys: ["app/l/5"], revision: 9 }],
      ["Lock", { user, keys: ["app/l/6"], revision: 10, error: expect.any(String) }],
      ["Unlock", { user, keys: ["app/l/5"], revision: 12 }],
      ["Campaign", { user, keys: ["app/e/5"], revision: 13 }],
      ["Proclaim", { user, keys: ["app/e/5"], revision: 14 }],
      ["LeaseRevoke", { user, about: { ID: "5" }, keys: ["app/e/5"], revision: 15 }],
    ]);
    expect(lines.filter(({ way }) => way === "inside").map(({ revision }) => revision)).toEqual([8, 11]);
  });

  test("for users and permissions, and for log-ins that failed", () => {
    expect(told(/Auth/)).toEqual([
      ["UserAdd", { about: { name: "root" } }],
      ["UserGrantRole", { about: { user: "root", role: "root" } }],
      ["UserAdd", { about: { name: "ann" } }],
      ["RoleAdd", { about: { name: "app" } }],
      [
        "RoleGrantPermission",
        { about: { role: "app", permission: "READWRITE", range: { from: "app/", to: "app0" } } },
      ],
      ["UserGrantRole", { about: { user: "ann", role: "app" } }],
      ["AuthEnable", {}],
      [
        "Authenticate",
        {
          about: { name: "ann" },
          error: "etcdserver: authentication failed, invalid user ID or password",
        },
      ],
    ]);
  });

  test("for refused calls, reads too, by gRPC and by JSON", () => {
    const refused = lines.filter(({ keys, reads }) => [keys, reads].flat().includes("b"));
    const denied = { user, way: "grpc", error: "etcdserver: permission denied" };
    const shared = { time: expect.any(String), from: expect.stringMatching(/^127\.0\.0\.1:\d+$/) };
    expect(refused).toEqual([
      { ...shared, ...denied, call: "/etcdserverpb.KV/Range", reads: ["b"] },
      { ...shared, ...denied, call: "/etcdserverpb.KV/Put", keys: ["b"] },
      {
        ...shared,
        way: "json",
        call: "/etcdserverpb.KV/Put",
        keys: ["b"],
        error: "etcdserver: user name is empty",
      },
    ]);
  });
});

describe("quorate audit", () => {
  const audit = async (
    ...args: readonly string[]
  ): Promise<{ readonly found: string[]; readonly error: string }> => {
    const { out, error } = await run(["audit", ...args], { program: "quorate" });
    return { found: String(out).split("\n").slice(0, -1), error };
  };
  /** Columns of the result: user, call, keys, result. */
  const short = (found: readonly string[]): string[] =>
    found.map((line) =>
      line
        .split("\t")
        .filter((_, at) => at !== 0 && at !== 2)
        .join(" "),
    );

  test("tells who changed a key, also as part of a range, and when its lease ended", async () => {
    expect(short((await audit("--audit-log", path, "app/a")).found)).toEqual([
      "ann KV/Put app/a revision 2",
      "ann KV/DeleteRange [app/a, app/b) revision 6",
    ]);
    expect(short((await audit("--audit-log", path, "app/leased")).found)).toEqual([
      "ann KV/Put app/leased revision 7",
      "(member) Lease/LeaseRevoke app/leased ID=4 revision 8",
    ]);
    const long = "app/a key of more than 20 bytes";
    expect(short((await audit("--audit-log", path, long)).found)[0]).toBe(
      "ann KV/Put app/a key of more th… revision 3",
    );
  });

  test("searches by prefix, by user and by time, and prints the lines as they are with -w json", async () => {
    const found = async (...args: readonly string[]): Promise<number> =>
      (await audit("--audit-log", path, ...args)).found.length;
    expect(await found("--prefix", "app/l")).toBe(6);
    expect(await found("--prefix", "app/l", "--user", "ann")).toBe(4);
    expect(await found("b")).toBe(0);
    expect(await found("b", "--all")).toBe(3);
    expect(await found("--since", "1h")).toBe(lines.filter(({ error }) => error === undefined).length + 1);
    expect(await found("--since", "1h ago")).toBe(await found("--since", "1h"));
    expect(await found("--since", "2100-01-01")).toBe(0);
    const [json] = (await audit("--audit-log", path, "app/a", "-w", "json")).found;
    expect(JSON.parse(json!)).toEqual(lines.find(({ revision }) => revision === 2));
  });

  test("reads rotated files and those of other members in the order of time, and skips damaged lines", async () => {
    const put = (minute: number, keys: object): string => {
      const time = `2026-01-02T15:0${minute}:00.000000Z`;
      return `${JSON.stringify({ time, way: "grpc", call: "/etcdserverpb.KV/Put", ...keys, revision: minute })}\n`;
    };
    const file = (name: string): string => join(plan.directory.path, name);
    const gap = '{"time":"2026-01-02T15:01:30.000000Z","missing":7}\n';
    writeFileSync(file("m1-2026-01-02T15-02-30.000.log"), `${put(1, { keys: ["a"] })}${gap}{"time":"2026\n`);
    writeFileSync(
      file("m1.log"),
      `${put(4, { keys: ["a"] })}${put(5, {})}null\n${put(6, { keys: ["a"] }).slice(0, 50)}`,
    );
    writeFileSync(file("m2.log"), put(2, { keys: ["a"] }) + put(3, { keys: [{ from: "A" }] }));
    const { found, error } = await audit("--audit-log", `${file("m1.log")},${file("m2.log")}`, "a");
    expect(found.map((line) => line.split(" ").at(-1))).toEqual(["1", "2", "3", "4"]);
    expect(error.match(/\d+ \w+ .*/g)).toEqual([
      "3 lines of the log are damaged and were skipped",
      "7 lines are missing in the log, because its disk was too slow or full",
      "1 calls may concern this key, but the log does not name all their keys",
    ]);
    const since = await audit("--audit-log", file("m1.log"), "a", "--since", "2026-01-02T15:03:00Z");
    expect(since.found).toHaveLength(1);
  });

  test("a key cannot send commands to the terminal of the reader", async () => {
    const line = {
      time: "2026-01-02T15:04:05.000000Z",
      way: "grpc",
      call: "/etcdserverpb.KV/Put",
      revision: 2,
    };
    const file = join(plan.directory.path, "commands.log");
    writeFileSync(file, `${JSON.stringify({ ...line, keys: ["\u001b[2J\u009b2J\u007f"] })}\n`);
    const { found } = await audit("--audit-log", file);
    expect(found[0]!.split("\t")[4]).toBe("\\u001b[2J\\u009b2J\\u007f");
  });

  test("says what is wrong with its flags and files", async () => {
    const errorOf = async (...args: readonly string[]): Promise<string> => (await audit(...args)).error;
    expect(await errorOf("a")).toBe("Error: audit requires the flag --audit-log\n");
    const missing = join(plan.directory.path, "none.log");
    expect(await errorOf("--audit-log", missing, "a")).toBe(
      `Error: open ${missing}: no such file or directory\n`,
    );
    // A folder that cannot be listed may have older files.
    expect(await errorOf("--audit-log", join(path, "below.log"), "a")).toContain("list the older files of");
    expect(await errorOf("--audit-log", path, "--since", "soon")).toContain('"soon" is neither a time nor');
    expect(await errorOf("--audit-log", path, "-w", "table")).toContain("only the formats simple and json");
  });
});
