/** Starts `etcd grpc-proxy` as a process, and runs etcdctl through it. */
import { etcdctl } from "../../cli/real-etcdctl.js";
import { freePorts } from "../../support/network/ports.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

export interface RunningProxy {
  /** "127.0.0.1:port" */
  readonly endpoint: string;
  readonly process: TestProcess;
}

/** Resolves when the proxy serves clients. `flags` are added to `--listen-addr`. */
export async function startProxy(flags: readonly string[]): Promise<RunningProxy> {
  const [port] = await freePorts(1);
  const endpoint = `127.0.0.1:${port}`;
  const args = ["grpc-proxy", "start", `--listen-addr=${endpoint}`, ...flags];
  const process = new TestProcess(requireOurBinary().path, args);
  await process.stderr.waitFor("the proxy", (line) => line.includes("started gRPC proxy"));
  return { endpoint, process };
}

/** Runs etcdctl, and returns what it prints. Rejects if it fails. */
export async function ask(
  flags: readonly string[],
  argv: readonly string[],
  input?: string,
): Promise<string> {
  const { exitCode, out, error } = await etcdctl([...flags, ...argv], input);
  if (exitCode !== 0) throw new Error(`etcdctl ${argv.join(" ")}: exit code ${exitCode}\n${error}`);
  return out.toString();
}
