/** Ids, names and prefixes come from other users of the cluster. If this fails, they can control an operator's terminal or shell. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { problemText } from "../../src/cli/top/plain-table.js";
import type { RealEtcd } from "../client/real-etcd.js";
import { run } from "./fake-host.js";
import { startQuorate } from "./one-quorate.js";

const text = "a\x1b[2J\nb\x9b";
const escaped = "a\\x1b[2J\\x0ab\\u009b";

let member: RealEtcd;
const quorate = (...argv: readonly string[]) =>
  run([...argv, `--endpoints=${member.endpoint}`], { program: "quorate" });

beforeAll(async () => {
  member = await startQuorate();
  await quorate("reboot", "lock", text);
  await quorate("put", "/skydns/local/skydns/shop/a", JSON.stringify({ host: text, port: 80 }));
  await quorate("limit", "set", "prefix", text, "--keys=1");
});
afterAll(() => member.stop());

test.each([
  "reboot status",
  "reboot history",
  "reboot lock other",
  "service list",
  "service list -w table",
  "service resolve shop",
  "limit list",
  "limit list -w table",
])("%s escapes control characters", async (command) => {
  const { out, error } = await quorate(...command.split(" "));
  expect(`${out}${error}`).toContain(escaped);
});

test("JSON has the exact text, without a raw control character", async () => {
  const json = String((await quorate("reboot", "history", "-w", "json")).out);
  expect(json).not.toContain("\x9b");
  expect(JSON.parse(json).events.at(-1).subject).toBe(text);
});

test("a command that prints without the printer is escaped too", async () => {
  expect(String((await quorate("reboot", "unlock", "\x1b[2J")).out)).toBe("\\x1b[2J holds no slot\n");
});

test("get prints raw bytes, as etcdctl does", async () => {
  await quorate("put", "raw", text);
  expect(String((await quorate("get", "raw", "--print-value-only")).out)).toBe(`${text}\n`);
});

test.each([
  ["$(id) it's/", "quorate limit set prefix '$(id) it'\\''s/' --requests N"],
  ["a\n", "quorate limit set prefix $'a\\x0a' --requests N"],
  ["--endpoints=other", "quorate limit set --requests N -- prefix --endpoints=other"],
])("why quotes the prefix %j in its advice", (name, command) => {
  const pace = { cpuShare: 1, requestsPerSecond: 10 };
  const view = {
    members: [{ id: "1", name: "m1", urls: [], pace }],
    alarms: [],
    callers: [{ kind: "prefix", name, bytes: Buffer.from(name), requestsPerSecond: 10 }],
  };
  expect(problemText(view as never)).toContain(command);
});

test("prefixes that are not UTF-8 keep different names", async () => {
  // These stand for the bytes 0xfe and 0xff on the command line.
  for (const prefix of ["p\udcfe", "p\udcff"]) await quorate("limit", "set", "prefix", prefix, "--keys=1");
  expect(String((await quorate("limit", "list")).out)).toMatch(/p\\xfe .*\n.*p\\xff /);
});

test.each(["user add a\udcff --no-password", "role add a\udcff"])("%j is refused", async (command) => {
  expect((await quorate(...command.split(" "))).error).toBe('Error: the name "a\\xff" is not UTF-8\n');
});

test("a variable from a file with Windows line ends is refused", async () => {
  const { error } = await run(["get", "a"], { environment: { ETCDCTL_USER: "root:secret\r" } });
  expect(error).toMatch(/^Error: invalid value for ETCDCTL_USER: it ends with a carriage return/);
});
