/** `etcd gateway start`: a program that knows one fixed address reaches whichever member is there. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type Server } from "node:net";
import { text } from "node:stream/consumers";
import { afterEach, expect, test } from "vitest";
import { freePorts, listenOnLoopback } from "../../support/network/ports.js";
import { runToEnd, TestProcess } from "../../support/processes/child-process.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

const members: Server[] = [];
let gateway: TestProcess | undefined;
let args: readonly string[] = [];
afterEach(async () => {
  await gateway?.kill();
  for (const server of members.splice(0)) server.close();
});

/** Stands for a member: reads a connection to its end, and answers with its name and what it read. */
async function startMember(name: string): Promise<string> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    let received = "";
    socket.on("data", (bytes) => {
      received += bytes;
    });
    socket.on("end", () => socket.end(`${name}:${received}`));
  });
  members.push(server);
  const port = await listenOnLoopback(server);
  return `127.0.0.1:${port}`;
}

const { path } = requireOurBinary();

async function startGateway(...endpoints: readonly string[]): Promise<(sent: string) => Promise<string>> {
  const [port] = (await freePorts(1)) as [number];
  args = ["gateway", "start", `--listen-addr=127.0.0.1:${port}`, `--endpoints=${endpoints.join(",")}`];
  gateway = new TestProcess(path, args);
  await gateway.stderr.waitFor("the gateway", (line) => line.includes("ready to proxy client requests"));
  return (sent) => text(connect({ port, host: "127.0.0.1", allowHalfOpen: true }).end(sent));
}

test("connections go to the members in turn, and past one that is gone", async () => {
  const [unused] = (await freePorts(1)) as [number];
  const ask = await startGateway(
    await startMember("a"),
    `127.0.0.1:${unused}`,
    `http://${await startMember("b")}`,
  );
  const long = "x".repeat(1_000_000);
  expect(await ask(long)).toBe(`a:${long}`);
  expect([await ask("1"), await ask("2"), await ask("3")].sort()).toEqual(["a:2", "b:1", "b:3"]);
});

test("scripts find the process by the name of its program", async () => {
  await startGateway("127.0.0.1:1");
  const found = (program: string, ...flags: readonly string[]): readonly string[] =>
    execFileSync(program, flags, { encoding: "utf8" }).trim().split(/\s+/);
  expect(found("pgrep", "-f", `^etcd ${args.join(" ")}`)).toEqual([String(gateway!.pid)]);
  expect(found("pgrep", "-x", "etcd")).toContain(String(gateway!.pid));
});

test("without any member, the connection is closed and the gateway keeps running", async () => {
  const [first, second] = (await freePorts(2)) as [number, number];
  const ask = await startGateway(`127.0.0.1:${first}`, `127.0.0.1:${second}`);
  expect(await ask("")).toBe("");
  const server = createServer({ allowHalfOpen: true }, (socket) => socket.end("back"));
  members.push(server);
  await once(server.listen(second, "127.0.0.1"), "listening");
  // Both have just failed, so both are tried again before the delay is over.
  expect(await ask("")).toBe("back");
});

test("a wrong endpoint is named", async () => {
  const wrong = ["gateway", "start", "--endpoints=nowhere"];
  const { code, stderr } = await runToEnd(path, wrong);
  expect({ code, stderr }).toMatchObject({ code: 1, stderr: expect.stringContaining('endpoint "nowhere"') });
});
