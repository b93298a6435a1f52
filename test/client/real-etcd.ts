/**
 * Starts a real etcd with one member. It is the release that `test/support/tools/etcd` pins if Go is available to
 * build it, else the one in PATH. Tests that need it are skipped if there is neither.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "../support/network/ports.js";
import { findProgram, programVersion, versionOf } from "../support/processes/server-binary.js";
import { goTool } from "../support/tools/go-tools.js";

const hasGo = findProgram("go") !== undefined;
const etcdProgram = hasGo ? await goTool("etcd") : "etcd";
export const etcdctlProgram = hasGo ? await goTool("etcdctl") : "etcdctl";

/** For example "3.7.1". Undefined if there is no etcd. */
export const etcdVersion = versionOf(etcdProgram);
export const etcdctlVersion = programVersion(etcdctlProgram, "version", /etcdctl version: (\S+)/);

/** An environment without ETCDCTL_ variables, so that only the command line configures etcdctl. */
export const etcdctlEnvironment: NodeJS.ProcessEnv = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !name.startsWith("ETCDCTL_")),
);

export interface RealEtcd {
  /** "127.0.0.1:port" */
  readonly endpoint: string;
  stop(): Promise<void>;
}

/** Resolves when etcd serves requests. `flags` are added to its command line. */
export async function startEtcd(flags: readonly string[] = []): Promise<RealEtcd> {
  const directory = mkdtempSync(join(tmpdir(), "quorate-real-etcd-"));
  const [clientPort, peerPort] = await freePorts(2);
  const endpoint = `127.0.0.1:${clientPort}`;
  const clientUrl = `http://${endpoint}`;
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  const child = spawn(
    etcdProgram,
    [
      `--data-dir=${directory}`,
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=default=${peerUrl}`,
      // Passwords of tests need no strong hash. With the default, a login takes 0.1 s of CPU time.
      "--bcrypt-cost=4",
      ...flags,
    ],
    { stdio: ["ignore", "ignore", "pipe"] },
  );
  const exited = new Promise<void>((resolve) => child.once("exit", () => resolve()));
  const stop = async (): Promise<void> => {
    child.kill("SIGKILL");
    await exited;
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    await hasLogged(child, /ready to serve/);
  } catch (error) {
    await stop();
    throw error;
  }
  return { endpoint, stop };
}

/** Starts etcd's grpc-proxy for the member at `endpoint`. */
export async function startEtcdProxy(endpoint: string): Promise<RealEtcd> {
  const [port] = await freePorts(1);
  const own = `127.0.0.1:${port}`;
  const args = ["grpc-proxy", "start", `--endpoints=${endpoint}`, `--listen-addr=${own}`];
  const child = spawn(etcdProgram, args, { stdio: ["ignore", "ignore", "pipe"] });
  const exited = new Promise<void>((resolve) => child.once("exit", () => resolve()));
  await hasLogged(child, /started gRPC proxy/);
  return {
    endpoint: own,
    stop() {
      child.kill("SIGKILL");
      return exited;
    },
  };
}

function hasLogged(child: ChildProcess, pattern: RegExp): Promise<void> {
  return new Promise((resolve, reject) => {
    let logged = "";
    child.once("error", reject);
    child.once("exit", () => reject(new Error(`etcd ended early:\n${logged}`)));
    child.stderr!.setEncoding("utf8");
    child.stderr!.on("data", (text: string) => {
      // Keep only the start of the log, which shows why etcd did not start.
      logged = (logged + text).slice(-8_000);
      if (pattern.test(logged)) resolve();
    });
  });
}
