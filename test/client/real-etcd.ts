/**
 * Starts a real etcd with one member. It is the release that `test/support/tools/etcd` pins if Go is available to
 * build it, else the one in PATH. Tests that need it are skipped if there is neither.
 */
import { freePorts } from "../support/network/ports.js";
import { TestProcess } from "../support/processes/child-process.js";
import { findProgram, programVersion, versionOf } from "../support/processes/server-binary.js";
import { makeTempDir } from "../support/temp-dir.js";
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
export async function startEtcd(flags: readonly string[] = []): Promise<RealEtcd & AsyncDisposable> {
  await using cleanup = new AsyncDisposableStack();
  const directory = cleanup.use(await makeTempDir("real-etcd"));
  const [clientPort, peerPort] = await freePorts(2);
  const endpoint = `127.0.0.1:${clientPort}`;
  const clientUrl = `http://${endpoint}`;
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  const args = [
    `--data-dir=${directory.path}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=default=${peerUrl}`,
    // Passwords of tests need no strong hash. With the default, a login takes 0.1 s of CPU time.
    "--bcrypt-cost=4",
    ...flags,
  ];
  return await started(endpoint, args, "ready to serve", cleanup);
}

/** Starts etcd's grpc-proxy for the member at `endpoint`. */
export async function startEtcdProxy(endpoint: string): Promise<RealEtcd & AsyncDisposable> {
  await using cleanup = new AsyncDisposableStack();
  const [port] = await freePorts(1);
  const own = `127.0.0.1:${port}`;
  const args = ["grpc-proxy", "start", `--endpoints=${endpoint}`, `--listen-addr=${own}`];
  return await started(own, args, "started gRPC proxy", cleanup);
}

/** Resolves when etcd has logged `ready`. What `cleanup` holds ends after the process. */
async function started(
  endpoint: string,
  args: readonly string[],
  ready: string,
  cleanup: AsyncDisposableStack,
): Promise<RealEtcd & AsyncDisposable> {
  const { stderr } = cleanup.use(new TestProcess(etcdProgram, args));
  await stderr.waitFor(ready, (line) => line.includes(ready));
  const parts = cleanup.move();
  const stop = () => parts.disposeAsync();
  return { endpoint, stop, [Symbol.asyncDispose]: stop };
}
