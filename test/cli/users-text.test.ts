/** Ids, names and prefixes come from other users of the cluster. If this fails, they can control an operator's terminal or shell. */
import { beforeAll, expect, test } from "vitest";
import { problemText } from "../../src/cli/top/plain-table.js";
import { findingsOf } from "../../src/diagnosis/causes.js";
import { run } from "../support/fakes/fake-host.js";
import { forAllTests } from "../support/vitest/fixtures.js";
import { startQuorate } from "./one-quorate.js";

const text = "a\x1b[2J\nb\x9b";
const escaped = "a\\x1b[2J\\x0ab\\u009b";

const quorate = (...argv: readonly string[]) =>
  run([...argv, `--endpoints=${member.endpoint}`], { program: "quorate" });

const member = forAllTests(startQuorate, "stop");
beforeAll(async () => {
  await quorate("reboot", "lock", text);
  await quorate("put", "/skydns/local/skydns/shop/a", JSON.stringify({ host: text, port: 80 }));
  await quorate("limit", "set", "prefix", text, "--keys=1");
});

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

test.each([[["import"]], [["export", "a/", "--from"]]])(
  "%j escapes the name of a file in its error",
  async (command) => {
    const { error } = await quorate(...command, "missing\x1b[2J");
    expect(error).toContain("missing\\x1b[2J");
  },
);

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
  expect(problemText(findingsOf(view as never))).toContain(command);
});

test("prefixes that are not UTF-8 keep different names", async () => {
  // These stand for the bytes 0xfe and 0xff on the command line.
  for (const prefix of ["p\udcfe", "p\udcff"]) await quorate("limit", "set", "prefix", prefix, "--keys=1");
  expect(String((await quorate("limit", "list")).out)).toMatch(/p\\xfe .*\n.*p\\xff /);
});

// As in etcdctl, a failed login has exit code 2. On the command line and in the environment, U+DCFF stands for the byte 0xff.
test.each<[command: string, exitCode: number, stdin?: string, environment?: Record<string, string>]>([
  ["user add a\udcff --no-password", 1],
  ["user add a --new-user-password=\udcff", 1],
  ["user add a:\udcff", 1],
  ["user add a", 1, "\xff\n\xff\n"],
  ["user add a --interactive=false", 1, "\xff\n"],
  ["user passwd a", 1, "\xff\n\xff\n"],
  ["user delete a\udcff", 1],
  ["user grant-role a b\udcff", 1],
  ["role add a\udcff", 1],
  ["get a --user=a:\udcff", 2],
  ["get a --user=\udcff --password=b", 2],
  ["get a --user=a", 2, "\xff\n"],
  ["watch a --user=a", 2, "", { ETCDCTL_PASSWORD: "\udcff" }],
])(
  "a name or password that is not UTF-8 is refused: %j",
  async (command, exitCode, stdin = "", environment = {}) => {
    const argv = [...command.split(" "), `--endpoints=${member.endpoint}`];
    const outcome = await run(argv, { stdin: Buffer.from(stdin, "latin1"), environment });
    expect(outcome.error).toMatch(/string field contains invalid UTF-8\n$/);
    expect(outcome.exitCode).toBe(exitCode);
  },
);

test("a password in invalid UTF-16 is refused", async () => {
  const stdin = Buffer.from("\ufeff\ud800a\n", "utf16le");
  const argv = ["user", "add", "b", "--interactive=false", `--endpoints=${member.endpoint}`];
  expect(await run(argv, { stdin })).toMatchObject({
    exitCode: 1,
    error: expect.stringMatching(/is not UTF-16/),
  });
});

test("a password may have U+FFFD itself, and characters of four bytes", async () => {
  expect(await quorate("user", "add", "c:\ufffd\u{1f511}")).toMatchObject({ exitCode: 0 });
});

test("at the prompt, a backspace removes one character, or one byte that is not UTF-8", async () => {
  const stdin = Buffer.concat([Buffer.from("a\u{1f511}\x7fb"), Buffer.of(0xb0), Buffer.from("\x7f\nab\n")]);
  const outcome = await run(["user", "add", "d", `--endpoints=${member.endpoint}`], { stdin });
  expect(outcome.exitCode).toBe(0);
});

test("a variable from a file with Windows line ends is used, with a warning", async () => {
  const environment = { ETCDCTL_USER: "root:secret\r" };
  const { error, exitCode } = await run(["get", "a", `--endpoints=${member.endpoint}`], { environment });
  expect(error).toMatch(/"warn".*ends with a carriage return.*ETCDCTL_USER/);
  expect(error).not.toContain("secret");
  expect(exitCode).toBe(0);
});
