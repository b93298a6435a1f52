/** A unit with `Type=notify`. If these fail, systemd ends a member that runs well, because it waits for READY=1 in vain. */
import { execFileSync } from "node:child_process";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { freePorts } from "../../support/network/ports.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { findProgram, requireOurBinary } from "../../support/processes/server-binary.js";
import { logMessage } from "../../support/processes/server-log.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

/** Prints each message and the process that sent it. systemd accepts only the main process of the unit. */
const serviceManager = `
import socket, struct, sys
path = sys.argv[1]
inbox = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
inbox.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
inbox.bind("\\0" + path[1:] if path.startswith("@") else path)
print("listening", flush=True)
while True:
    text, ancillary, _, _ = inbox.recvmsg(4096, socket.CMSG_SPACE(12))
    credentials = [data for _, kind, data in ancillary if kind == socket.SCM_CREDENTIALS]
    print(text.decode(), "from", struct.unpack("3i", credentials[0])[0], flush=True)`;

const started: TestProcess[] = [];
const directory = tempDirForEachTest("systemd");
afterEach(() => Promise.all(started.splice(0).map((process) => process.kill())));

function start(command: string, args: readonly string[], env: Readonly<Record<string, string>>): TestProcess {
  const process = new TestProcess(command, args, { env });
  started.push(process);
  return process;
}

/** A folder for PATH with nothing but these programs. */
function pathWith(programs: Readonly<Record<string, string>>): string {
  const folder = join(directory.path, "bin");
  mkdirSync(folder);
  for (const [name, path] of Object.entries(programs)) symlinkSync(path, join(folder, name));
  return folder;
}

/** The interpreter itself. The python3 in PATH can be a script that needs other programs. */
function findPython(): string {
  return execFileSync("python3", ["-c", "import sys; print(sys.executable)"], { encoding: "utf8" }).trim();
}

/** Starts a service manager that listens at `address`. */
async function startManager(address: string): Promise<TestProcess> {
  const manager = start(findPython(), ["-c", serviceManager, address], {});
  await manager.stdout.waitFor("a socket", (line) => line === "listening");
  return manager;
}

const ways = [
  { helper: "perl", sender: "the main process", socket: (folder: string) => join(folder, "notify") },
  { helper: "python3", sender: "the main process", socket: (folder: string) => `@${folder}` },
  // It speaks for the main process only if it runs as root.
  { helper: "systemd-notify", sender: "a process", socket: (folder: string) => `@${folder}` },
] as const;

for (const { helper, sender, socket } of ways) {
  const title = `${sender} says READY=1 when the member serves clients, on a machine with ${helper} alone`;
  const missing = ["python3", helper].find((name) => findProgram(name) === undefined);
  if (missing !== undefined) {
    leaveOut([title], `${missing} is not in PATH`);
    continue;
  }
  test(title, async () => {
    const address = socket(directory.path);
    const manager = await startManager(address);

    const [clientPort, peerPort] = await freePorts(2);
    const clientUrl = `http://127.0.0.1:${clientPort}`;
    const flags = [`--listen-client-urls=${clientUrl}`, `--advertise-client-urls=${clientUrl}`];
    const member = start(
      requireOurBinary().path,
      [...flags, `--listen-peer-urls=http://127.0.0.1:${peerPort}`, `--data-dir=${directory.path}/data`],
      {
        NOTIFY_SOCKET: address,
        PATH: pathWith({
          node: process.execPath,
          readlink: findProgram("readlink")!,
          [helper]: helper === "python3" ? findPython() : findProgram(helper)!,
        }),
      },
    );
    const message = await manager.stdout.waitFor("a message", (line) => line.includes("from"));
    expect(message).toMatch(/^READY=1 from \d+$/);
    if (sender === "the main process") expect(message).toBe(`READY=1 from ${member.pid}`);
    const steps = [
      "ready to serve client requests",
      "notifying init daemon",
      "successfully notified init daemon",
    ];
    await member.stderr.waitFor("the notice", (line) => logMessage(line) === steps.at(-1));
    expect(member.stderr.lines.map(logMessage).filter((text) => steps.includes(text ?? ""))).toEqual(steps);
  });
}

const programs = ["gateway", "grpc-proxy"] as const;
const titleOf = (program: string): string => `etcd ${program} says READY=1 when it serves clients`;
if (findProgram("python3") === undefined) leaveOut(programs.map(titleOf), "python3 is not in PATH");
else {
  test.each(programs)(titleOf("%s"), async (program) => {
    const address = `@${directory.path}`;
    const manager = await startManager(address);
    const [port] = await freePorts(1);
    const args = [program, "start", `--listen-addr=127.0.0.1:${port}`, "--endpoints=127.0.0.1:1"];
    const { pid } = start(requireOurBinary().path, args, { NOTIFY_SOCKET: address });
    expect(await manager.stdout.waitFor("a message", (line) => line.includes("from"))).toBe(
      `READY=1 from ${pid}`,
    );
  });
}
