/** How a server reads flags, environment variables and configuration files that people have written for etcd. */

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { PutRequest, PutResponse } from "../../../src/gen/etcdserver.js";
import { RawClient } from "../../support/clients/raw-client.js";
import { runToEnd, TestProcess } from "../../support/processes/child-process.js";
import { clientUrl, type MemberPlan, planCluster, RunningMember } from "../../support/processes/cluster.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import type { ServerBinary } from "../../support/processes/server-binary.js";
import { logMessage, parseServerLogLine } from "../../support/processes/server-log.js";
import { describeBinaries, type ProcessCase } from "./binaries.js";

/** Starts a member that has only a configuration file: `settings`, with the names and addresses of its plan. */
async function withFile(
  binary: ServerBinary,
  options: { readonly withTls: boolean },
  settings: (plan: MemberPlan) => string | Buffer,
  use: (member: RunningMember) => Promise<void>,
): Promise<void> {
  await using planned = await planCluster(1, options);
  const { members, directory } = planned;
  const path = join(directory.path, "etcd.conf.yml");
  await writeFile(path, settings(members[0]!));
  await using server = new TestProcess(binary.path, ["--config-file", path]);
  await use(new RunningMember(members[0]!, server));
}

function addresses(plan: MemberPlan): string {
  const peer = `http://127.0.0.1:${plan.peerPort}`;
  return `name: ${plan.name}
data-dir: ${plan.dataDir}
listen-client-urls: ${clientUrl(plan)}
advertise-client-urls: ${clientUrl(plan)}
listen-peer-urls: ${peer}
initial-advertise-peer-urls: ${peer}
initial-cluster: ${plan.name}=${peer}
`;
}

function allowing(name: string): (plan: MemberPlan) => string {
  return (plan) => `${addresses(plan)}client-transport-security:
  cert-file: ${plan.tls!.server.cert}
  key-file: ${plan.tls!.server.key}
  trusted-ca-file: ${plan.tls!.ca}
  client-cert-auth: true
  allowed-cn: [${name}]
`;
}

const flags: readonly ProcessCase[] = [
  {
    title: "a flag whose variable is also set ends with code 1 and names the variable",
    since: [3, 5],
    run: async (binary) => {
      const finished = await runToEnd(binary.path, ["--name=m1", "--data-dir=/dev/null/m1"], {
        env: { ETCD_NAME: "" },
      });
      expect(finished.code).toBe(1);
      expect(parseServerLogLine(finished.stderr.split("\n")[0]!)).toMatchObject({
        level: "fatal",
        msg: "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))",
        "environment-variable": "ETCD_NAME",
      });
    },
  },
  {
    title: "a quota of -1 is none and -1 in the metric, and a retention in revisions can be a duration",
    since: [3, 5],
    run: async (binary) => {
      const compaction = ["--auto-compaction-mode=revision", "--auto-compaction-retention=1h"];
      const extraArgs = ["--quota-backend-bytes=-1", ...compaction];
      await using cluster = await ProcessCluster.start(binary, { count: 1, extraArgs });
      const { body } = await cluster.members[0]!.get("/metrics");
      expect(body).toMatch(/^etcd_server_quota_backend_bytes -1$/m);
    },
  },
  {
    title: "a member serves clients with 0 for the flags where that means off, unlimited or the default",
    since: [3, 6],
    run: async (binary) => {
      const zeros = ["grpc-keepalive-interval", "grpc-keepalive-timeout", "watch-progress-notify-interval"];
      await using cluster = await ProcessCluster.start(binary, {
        count: 1,
        extraArgs: [
          ...zeros.map((flag) => `--${flag}=0s`),
          "--max-concurrent-streams=0",
          "--snapshot-count=0",
          "--log-level=INFO",
        ],
      });
      const client = await RawClient.connect(cluster.endpoints[0]!);
      const put = newMessage(PutRequest, { key: Buffer.from("a") });
      const { header } = await client.call("/etcdserverpb.KV/Put", PutRequest, PutResponse, put);
      expect(header?.revision).toBe(2n);
    },
  },
];

const sizes: readonly ProcessCase[] = [
  {
    title: "a request above --max-request-bytes is refused by name at each member, and the links go on",
    since: [3, 6],
    run: async (binary) => {
      const extraArgs = ["--max-request-bytes=3000000"];
      await using cluster = await ProcessCluster.start(binary, { count: 3, extraArgs });
      // At least one of them is a follower, which would pass the request on.
      for (const endpoint of cluster.endpoints.slice(0, 2)) {
        const client = await RawClient.connect(endpoint);
        const put = (bytes: number) =>
          client.call(
            "/etcdserverpb.KV/Put",
            PutRequest,
            PutResponse,
            newMessage(PutRequest, { key: Buffer.from("a"), value: Buffer.alloc(bytes) }),
          );
        await put(2_900_000);
        await expect(put(3_000_000)).rejects.toThrow("etcdserver: request is too large");
        await put(2_900_000);
      }
      const broken = "peer became inactive (message send to peer failed)";
      const lines = cluster.members.flatMap(({ process }) => process.stderr.lines.map(logMessage));
      expect(lines).not.toContain(broken);
    },
  },
];

const files: readonly ProcessCase[] = [
  {
    title: "a file with old settings, YAML 1.1 and a repeated key works, also in UTF-16 with old line ends",
    since: [3, 5],
    run: (binary) =>
      withFile(
        binary,
        { withTls: false },
        (plan) => {
          const text = `${addresses(plan)}enable-v2: true\nproxy: 'off'\nPre-Vote: on\nsnapshot-count: 5\nsnapshot-count: 10_000\n`;
          return Buffer.from(`\ufeff${text.replaceAll("\n", "\r")}`, "utf16le");
        },
        (member) => member.healthy(),
      ),
  },
  {
    title: "a client with an allowed common name is served",
    since: [3, 6],
    run: (binary) => withFile(binary, { withTls: true }, allowing("alice"), (member) => member.healthy()),
  },
  {
    title: "a client with another common name is refused, and the log says so",
    since: [3, 6],
    run: (binary) =>
      withFile(binary, { withTls: true }, allowing("bob"), async (member) => {
        const { stderr } = member.process;
        await stderr.waitFor("the port", (line) => line.includes("serving client traffic securely"));
        await expect(member.get("/health")).rejects.toThrow();
        const refused = "rejected connection on client endpoint";
        await stderr.waitFor(refused, (line) => logMessage(line) === refused);
      }),
  },
];

describe("flags and variables", () => describeBinaries(flags));
describe("sizes", () => describeBinaries(sizes));
describe("configuration files", () => describeBinaries(files));
