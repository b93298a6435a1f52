/**
 * Users, roles and permissions with Debian's etcdctl (3.4) and with that of the newest release. If these fail, a client reads or
 * writes what it must not, or one that may is locked out.
 */
import { describe, expect } from "vitest";
import { findProgram, isAtLeast } from "../../support/processes/server-binary.js";
import { goTool } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { isLongRun } from "../../support/vitest/runs.js";
import { type Cases, describeCases, type Target } from "../targets.js";
import { Etcdctl } from "./etcdctl.js";

const as = (user: string): readonly string[] => (user === "" ? [] : ["--user", `${user}:${user}-password`]);
const root = as("root");

/** Commands wait much longer than they work, so a few run at once. */
const commandsAtOnce = 6;

async function allOf(commands: readonly (() => Promise<void>)[]): Promise<void> {
  const waiting = commands.values();
  const worker = async (): Promise<void> => {
    for (const command of waiting) await command();
  };
  await Promise.all(Array.from({ length: commandsAtOnce }, worker));
}

/** Turns authentication on. "app" may read and write app/…, "reader" may read it, "guest" has no role. */
async function addUsers(ctl: Etcdctl): Promise<void> {
  await ctl.ok(["put", "other/a", "secret"]);
  await ctl.ok(["put", "app/a", "1"]);
  await ctl.ok(["role", "add", "app"]);
  await ctl.ok(["role", "add", "reader"]);
  await ctl.ok(["role", "grant-permission", "app", "readwrite", "app/", "--prefix"]);
  await ctl.ok(["role", "grant-permission", "reader", "read", "app/", "--prefix"]);
  for (const user of ["root", "app", "reader", "guest"])
    expect(await ctl.ok(["user", "add", `${user}:${user}-password`])).toBe(`User ${user} created`);
  await ctl.ok(["user", "grant-role", "app", "app"]);
  await ctl.ok(["user", "grant-role", "reader", "reader"]);
  expect(await ctl.ok(["auth", "enable"])).toBe("Authentication Enabled");
}

const denied = "1 Error: etcdserver: permission denied";
const noName = "1 Error: etcdserver: user name is empty";

interface Row {
  readonly args: readonly string[];
  readonly input?: string;
  /** The answers by user: the output, or the exit code and the error. */
  readonly answers: Readonly<Record<string, string>>;
}

const isNew = ({ binary }: Target): boolean => isAtLeast(binary.version, 3, 7);

/** The commands run at once, so none changes the answer to another. */
const keyRows: readonly Row[] = [
  {
    args: ["put", "app/a", "1"],
    answers: { root: "OK", app: "OK", reader: denied, guest: denied, "": noName },
  },
  {
    args: ["get", "app/a"],
    answers: { root: "app/a\n1", app: "app/a\n1", reader: "app/a\n1", guest: denied, "": noName },
  },
  {
    args: ["get", "app/", "app0", "--keys-only"],
    answers: { app: "app/a\n", reader: "app/a\n", guest: denied },
  },
  { args: ["get", "app/", "app1"], answers: { app: denied, reader: denied } },
  { args: ["get", "--from-key", "app/"], answers: { app: denied, reader: denied } },
  { args: ["get", "other/a"], answers: { root: "other/a\nsecret", app: denied } },
  { args: ["del", "app/b"], answers: { root: "0", app: "0", reader: denied, guest: denied, "": noName } },
  { args: ["del", "--prefix", "app"], answers: { app: denied } },
  {
    args: ["txn"],
    input: 'value("app/a") = "1"\n\nget app/a\n\nget other/a\n\n',
    answers: { root: "SUCCESS\n\napp/a\n1", app: denied, reader: denied },
  },
  { args: ["txn"], input: 'value("other/a") = "1"\n\nget app/a\n\n\n', answers: { app: denied } },
  {
    args: ["txn"],
    input: 'value("app/a") = "1"\n\nget app/a\n\nput app/a 2\n\n',
    answers: { reader: denied },
  },
];

const adminRows: readonly Row[] = [
  { args: ["user", "list"], answers: { root: "app\nguest\nreader\nroot", app: denied, "": noName } },
  {
    args: ["user", "get", "app"],
    answers: { root: "User: app\nRoles: app", app: "User: app\nRoles: app", guest: denied },
  },
  { args: ["role", "list"], answers: { root: "app\nreader\nroot", app: denied } },
  { args: ["role", "get", "reader"], answers: { app: denied } },
  { args: ["user", "delete", "root"], answers: { root: "1 Error: etcdserver: invalid auth management" } },
  {
    args: ["user", "delete", "nobody"],
    answers: { root: "1 Error: etcdserver: user name not found", app: denied },
  },
  {
    args: ["user", "grant-role", "app", "none"],
    answers: { root: "1 Error: etcdserver: role name not found" },
  },
];

/** Calls that etcd 3.4 does not check. */
const newRows: readonly Row[] = [
  { args: ["compact", "1"], answers: { app: denied, "": noName } },
  {
    args: ["lease", "grant", "60"],
    answers: { "": "1 Error: failed to grant lease (etcdserver: user name is empty)" },
  },
  { args: ["member", "list"], answers: { "": noName } },
  { args: ["alarm", "list"], answers: { root: "", app: "", "": noName } },
];

async function expectAnswers(ctl: Etcdctl, rows: readonly Row[]): Promise<void> {
  const commands = rows.flatMap(({ args, input, answers }) =>
    Object.entries(answers).map(([user, expected]) => async () => {
      // With TLS, the certificate of the client names it.
      if (user === "" && ctl.cluster.target.withTls) return;
      const call = [...as(user), ...args];
      const answer = /^\d+ Error/.test(expected) ? await ctl.fails(call, input) : await ctl.ok(call, input);
      expect(answer, `${user || "nobody"}: ${args.join(" ")}`).toBe(expected);
    }),
  );
  await allOf(commands);
}

/** In this order. Each leaves the users as it found them, for the next client. */
const cases: Cases<Etcdctl> = {
  "each user can read and write the keys of its roles, and no others": (ctl) => expectAnswers(ctl, keyRows),
  "only root manages users and roles, and users see what is theirs": (ctl, target) =>
    expectAnswers(ctl, isNew(target) ? [...adminRows, ...newRows] : adminRows),
  "a wrong password and an unknown user get the same answer": async (ctl) => {
    const refused = "2 Error: etcdserver: authentication failed, invalid user ID or password";
    expect(await ctl.fails(["--user", "app:wrong", "get", "app/a"])).toBe(refused);
    expect(await ctl.fails(["--user", "nobody:wrong", "get", "app/a"])).toBe(refused);
  },
  // Known bug (access): Read permission for one key opened a watch on every key after it (GHSA-xg4h-6gfc-h4m8).
  "a watch needs to read all of its keys": async (ctl) => {
    expect(await ctl.fails([...as("app"), "watch", "other/a"])).toMatch(/^5 Error: .*cancel/);
    await using watch = ctl.start([...as("reader"), "watch", "--prefix", "app/"]);
    // The watch may begin after the first put.
    while (!watch.stdout.lines.includes("app/a")) await ctl.ok([...as("app"), "put", "app/a", "1"]);
  },
  // Known bug (access): Permissions stayed cached after they were taken back.
  "a permission and a password that are taken back count at once": async (ctl) => {
    expect(await ctl.ok([...as("app"), "put", "app/a", "1"])).toBe("OK");
    await ctl.ok([...root, "role", "revoke-permission", "app", "app/", "--prefix"]);
    expect(await ctl.fails([...as("app"), "put", "app/a", "1"])).toBe(denied);
    await ctl.ok([...root, "user", "passwd", "reader", "--interactive=false"], "another");
    expect(await ctl.fails([...as("reader"), "get", "app/a"])).toMatch(/^2 Error: .*authentication failed/);
    expect(await ctl.ok(["--user", "reader:another", "get", "app/a"])).toBe("app/a\n1");
    await ctl.ok([...root, "user", "passwd", "reader", "--interactive=false"], "reader-password");
    await ctl.ok([...root, "role", "grant-permission", "app", "readwrite", "app/", "--prefix"]);
  },
  "everybody may do everything once root has turned authentication off": async (ctl) => {
    expect(await ctl.fails([...as("app"), "auth", "disable"])).toBe(denied);
    expect(await ctl.ok([...root, "auth", "disable"])).toBe("Authentication Disabled");
    expect(await ctl.ok(["get", "other/a"])).toBe("other/a\nsecret");
    await ctl.ok(["auth", "enable"]);
  },
};

const newest = { name: "etcdctl 3.7", path: () => goTool("etcdctl"), needed: "go" };
const debians = { name: "etcdctl 3.4", path: async () => findProgram("etcdctl")!, needed: "etcdctl" };
const clients = isLongRun ? [debians, newest] : [newest];
const found = clients.filter(({ needed }) => findProgram(needed) !== undefined);

/** All clients use one cluster, one after the other. */
const casesOfAll: Cases<ReadonlyMap<string, Etcdctl>> = Object.fromEntries(
  found.flatMap(({ name }) =>
    Object.entries(cases).map(([title, run]) => [
      `${name}: ${title}`,
      (ctls: ReadonlyMap<string, Etcdctl>, target: Target) => run(ctls.get(name)!, target),
    ]),
  ),
);

describe("etcdctl and authentication", () => {
  for (const { name, needed } of clients) {
    if (findProgram(needed) === undefined)
      leaveOut(
        Object.keys(cases).map((title) => `${name}: ${title}`),
        `${needed} is not in PATH`,
      );
  }
  if (found.length === 0) return;
  describeCases(
    casesOfAll,
    async (cluster) => {
      const ctls = new Map<string, Etcdctl>();
      for (const { name, path } of found) ctls.set(name, new Etcdctl(await path(), cluster));
      await addUsers(ctls.values().next().value!);
      return ctls;
    },
    async () => undefined,
  );
});
