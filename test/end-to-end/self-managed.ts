/** A cluster of real processes with --initial-cluster-state=auto, for one test. */
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { connect } from "../../src/client/index.js";
import { readClient } from "../support/clients/http-get.js";
import { patienceMs } from "../support/patience.js";
import { runToEnd } from "../support/processes/child-process.js";
import { clientUrl, planCluster, type RunningMember, startMember } from "../support/processes/cluster.js";
import { repositoryRoot, requireOurBinary } from "../support/processes/server-binary.js";

const binary = requireOurBinary();

/** The first three of `count` are the initial members. */
export async function planned(withTls = false, count = 3) {
  const { members, directory, tls } = await planCluster(count, { withTls });
  const running: RunningMember[] = [];
  const pems = tls && readClient(tls);
  const clients = members.map((member) =>
    connect({
      endpoints: [clientUrl(member)],
      learnEndpoints: false,
      timeouts: { callMs: patienceMs },
      tls: pems && { caPem: pems.ca, certPem: pems.cert, keyPem: pems.key },
    }),
  );
  onTestFinished(async () => {
    await Promise.all([...clients.map((one) => one.close()), ...running.map((one) => one.process.kill())]);
    await directory.remove();
  });
  const dataDir = (at: number) => members[at]!.dataDir;
  return {
    members,
    running,
    clients,
    dataDir,
    path: (name: string) => join(directory.path, name),
    start(at: number, ...flags: string[]) {
      const extraArgs = ["--initial-cluster-state=auto", ...flags];
      running[at] = startMember(binary, members[at]!, { members: members.slice(0, 3), extraArgs });
      return running[at];
    },
    async wipe(at: number) {
      await running[at]!.process.kill();
      await rm(dataDir(at), { recursive: true });
    },
    ready: () => Promise.all(running.map((member) => member.ready())),
    header: async (at: number) => (await clients[at]!.maintenance.status()).header!,
    value: async (at: number) => (await clients[at]!.kv.get("key")).kvs[0]?.value.toString(),
    kept: async (at: number) =>
      (await readdir(dataDir(at))).filter((name) => name.startsWith("member.kept-")),
  };
}

export function logged({ process }: RunningMember, text: string) {
  return process.stderr.waitFor(text, (line) => line.includes(text));
}

export function quorate({ endpoint }: RunningMember, ...args: string[]) {
  return runToEnd(join(repositoryRoot, "bin/quorate"), [...args, `--endpoints=${endpoint}`]);
}
