/**
 * Which clients and members may connect if certificates are required, and what the log says about refused
 * ones.
 */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:tls";
import { Etcd3 } from "etcd3";
import { describe, expect } from "vitest";
import {
  type Authority,
  type Certificates,
  makeAuthority,
  type TlsFiles,
} from "../../support/certificates/certificates.js";
import { deferred } from "../../support/cleanup.js";
import { etcd3Tls } from "../../support/clients/etcd3-tls.js";
import { httpGet } from "../../support/clients/http-get.js";
import { run } from "../../support/fakes/fake-host.js";
import { runToEnd } from "../../support/processes/child-process.js";
import {
  clientUrl,
  memberArgs,
  planCluster,
  type RunningMember,
  startMember,
} from "../../support/processes/cluster.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { isAtLeast, type ServerBinary } from "../../support/processes/server-binary.js";
import { parseServerLogLine } from "../../support/processes/server-log.js";
import { describeBinaries, type ProcessCase } from "./binaries.js";

/** A member of etcd without a quorum gives no answer at all. */
const silenceMs = 3_000;

async function withCluster(
  binary: ServerBinary,
  count: number,
  use: (cluster: ProcessCluster, tls: TlsFiles) => Promise<void>,
): Promise<void> {
  await using cluster = await ProcessCluster.start(binary, { count, tls: "mutual" });
  await use(cluster, cluster.tls!);
}

/** Resolves when the member logs a refused connection, with the address of the other side and with a reason like this. */
async function refusal(
  binary: ServerBinary,
  member: RunningMember,
  endpoint: string,
  reason = /./,
): Promise<void> {
  const text = isAtLeast(binary.version, 3, 5)
    ? `rejected connection on ${endpoint} endpoint`
    : "rejected connection";
  await member.process.stderr.waitFor(`"${text}" with ${reason}`, (line) => {
    const entry = parseServerLogLine(line);
    return (
      entry?.msg === text &&
      /^127\.0\.0\.1:[1-9]/.test(String(entry["remote-addr"])) &&
      reason.test(String(entry.error))
    );
  });
}

type Credentials = { readonly ca?: string; readonly cert?: string; readonly key?: string };

/** Resolves with the data received from the server at `port` when the server closes the connection. */
function connectWith(port: number, credentials: Credentials): Promise<string> {
  const read = (path: string | undefined) => (path === undefined ? undefined : readFileSync(path));
  const { ca, cert, key } = credentials;
  return new Promise((resolve) => {
    const socket = connect({
      host: "127.0.0.1",
      port,
      ALPNProtocols: ["http/1.1"],
      rejectUnauthorized: ca !== undefined,
      ...(ca === undefined ? {} : { ca: read(ca)! }),
      ...(cert === undefined ? {} : { cert: read(cert)!, key: read(key)! }),
    });
    let received = "";
    socket.on("secureConnect", () =>
      socket.write("GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"),
    );
    socket.on("data", (bytes: Buffer) => {
      received += bytes.toString();
    });
    socket.on("error", () => undefined);
    socket.on("close", () => resolve(received));
  });
}

const clientCases: readonly ProcessCase[] = [
  {
    title: "a client with a certificate of the right authority is served, by gRPC and HTTP",
    run: (binary) =>
      withCluster(binary, 1, async ({ members: [member] }, tls) => {
        expect((await member!.get("/health")).status).toBe(200);
        expect(await connectWith(member!.plan.clientPort, { ca: tls.ca, ...tls.client })).toContain(
          " 200 OK",
        );
      }),
  },
  {
    title: "a client without a certificate is refused, and the log says so",
    run: (binary) =>
      withCluster(binary, 1, async ({ members: [member] }, tls) => {
        expect(await connectWith(member!.plan.clientPort, { ca: tls.ca })).toBe("");
        await refusal(binary, member!, "client", /tls: client didn't provide a certificate/);
      }),
  },
  {
    title: "a client with a certificate of another authority is refused, and the log says so",
    run: (binary) =>
      withCluster(binary, 1, async ({ members: [member] }, tls) => {
        expect(await connectWith(member!.plan.clientPort, { ca: tls.ca, ...tls.stranger.client })).toBe("");
        await refusal(binary, member!, "client", /x509: certificate signed by unknown authority/);
      }),
  },
  {
    title: "a client that does not trust the server's authority disconnects, and the log says so",
    run: (binary) =>
      withCluster(binary, 1, async ({ members: [member] }, tls) => {
        // Node.js would complete the handshake and then close. This client reports the failure within the
        // handshake.
        const where = ["-connect", member!.endpoint, "-CAfile", tls.stranger.ca, "-verify_return_error"];
        const who = ["-cert", tls.client.cert, "-key", tls.client.key];
        const finished = await runToEnd("openssl", ["s_client", ...where, ...who]);
        expect(finished.code).toBe(1);
        await refusal(binary, member!, "client");
      }),
  },
  {
    title: "a renewed certificate is used for the next client, without a restart",
    run: (binary) =>
      withCluster(binary, 1, async ({ members: [member] }, tls) => {
        const other = { ca: tls.stranger.ca, ...tls.client };
        expect(await connectWith(member!.plan.clientPort, other)).toBe("");
        copyFileSync(tls.stranger.server.cert, tls.server.cert);
        copyFileSync(tls.stranger.server.key, tls.server.key);
        expect(await connectWith(member!.plan.clientPort, other)).toContain(" 200 OK");
      }),
  },
  {
    title: "plain text on a port with TLS is refused, and the log says so",
    run: (binary) =>
      withCluster(binary, 1, async ({ members: [member] }) => {
        const url = `http://${member!.endpoint}/health`;
        const answer = await httpGet(url).catch(() => undefined);
        expect(answer?.status).not.toBe(200);
        await refusal(binary, member!, "client");
      }),
  },
  {
    title: "an https URL without certificate and key ends with code 1 and says which flags are missing",
    run: async (binary) => {
      const plan = await planCluster(1);
      const [member] = plan.members;
      const args = memberArgs(binary, member!, plan.members);
      const url = `https://127.0.0.1:${member!.clientPort}`;
      const finished = await runToEnd(binary.path, [
        ...args,
        "--listen-client-urls",
        url,
        "--advertise-client-urls",
        url,
      ]);
      await plan.directory.remove();
      expect(finished.code).toBe(1);
      expect(finished.stderr).toContain(
        `TLS key/cert (--cert-file, --key-file) must be provided for client url ${url} with HTTPS scheme`,
      );
    },
  },
];

function openClient(members: readonly RunningMember[], tls: TlsFiles): Etcd3 {
  return new Etcd3({
    hosts: members.map((member) => member.url("")),
    ...etcd3Tls({ ca: tls.ca, ...tls.client }),
  });
}

const peerCases: readonly ProcessCase[] = [
  {
    title: "three members use TLS between them: a write at each member can be read at all of them",
    run: (binary) =>
      withCluster(binary, 3, async ({ members }, tls) => {
        const clients = members.map((member) => openClient([member], tls));
        try {
          for (const [at, client] of clients.entries()) await client.put(`key ${at}`).value(`value ${at}`);
          const all = { "key 0": "value 0", "key 1": "value 1", "key 2": "value 2" };
          for (const client of clients) expect(await client.getAll().strings()).toEqual(all);
        } finally {
          for (const client of clients) client.close();
        }
        for (const member of members) {
          const refusals = member.process.stderr.lines.filter((line) => line.includes("rejected connection"));
          expect(refusals).toEqual([]);
        }
      }),
  },
  {
    title:
      "a client without a certificate of the members' authority is refused on the peer port, and the log says so",
    run: (binary) =>
      withCluster(binary, 1, async ({ members: [member] }, tls) => {
        expect(await connectWith(member!.plan.peerPort, { ca: tls.ca })).toBe("");
        expect(await connectWith(member!.plan.peerPort, { ca: tls.ca, ...tls.stranger.client })).toBe("");
        await refusal(binary, member!, "peer");
      }),
  },
  {
    title:
      "a member with a certificate of another authority is refused, both sides log it, and the others serve",
    run: async (binary) => {
      await using plan = await planCluster(3, { withTls: true });
      const { stranger } = plan.tls!;
      const members = plan.members.map((member, at) =>
        startMember(binary, member, {
          members: plan.members,
          extraArgs:
            at < 2 ? [] : ["--peer-cert-file", stranger.server.cert, "--peer-key-file", stranger.server.key],
        }),
      );
      await using _members = deferred(() => Promise.all(members.map((member) => member.process.kill())));
      await Promise.all(members.slice(0, 2).map((member) => member.healthy()));
      const unknown = /x509: certificate signed by unknown authority/;
      await Promise.all(members.slice(0, 2).map((member) => refusal(binary, member, "peer", unknown)));
      await refusal(binary, members[2]!, "peer", /certificate/);
      // etcd has the address only in lines for debugging.
      const dialed = /"url":"https:.*remote error: .*unknown ca/;
      if (binary.ours) await members[2]!.process.stderr.waitFor(String(dialed), (line) => dialed.test(line));
      const outside = await members[2]!.get("/health", silenceMs).catch(() => undefined);
      expect(outside?.status).not.toBe(200);
    },
  },
];

/** Starts two members with these certificates, and writes a key as a client. */
async function withOwnCertificates(
  binary: ServerBinary,
  make: (root: Authority) => Certificates,
): Promise<void> {
  await using plan = await planCluster(2, { withTls: true });
  const root = makeAuthority();
  const made = make(root);
  root.close();
  const { ca, server, client } = plan.tls!;
  writeFileSync(ca, made.ca);
  for (const [files, pair] of [
    [server, made.server],
    [client, made.client],
  ] as const) {
    writeFileSync(files.cert, pair.cert);
    writeFileSync(files.key, pair.key);
  }
  const { members } = plan;
  const running = members.map((member) => startMember(binary, member, { members, extraArgs: [] }));
  await using _running = deferred(() => Promise.all(running.map((member) => member.process.kill())));
  const where = ["--endpoints", clientUrl(members[0]!), "--command-timeout=30s"];
  const tls = ["--cacert", ca, "--cert", client.cert, "--key", client.key];
  expect(await run(["put", "a", "1", ...where, ...tls])).toMatchObject({ exitCode: 0, error: "" });
}

const fileCases: readonly ProcessCase[] = [
  {
    title: "with only an intermediate authority in the files, members form a cluster and serve clients",
    run: (binary) =>
      withOwnCertificates(binary, (root) => {
        const authority = root.issue("intermediate", "basicConstraints=critical,CA:TRUE");
        const below = makeAuthority(authority);
        const server = below.issue("someone", "subjectAltName=IP:127.0.0.1");
        const client = below.issue("someone", "extendedKeyUsage=clientAuth");
        below.close();
        return { ca: authority.cert, server, client };
      }),
  },
  {
    title: "with certificates of an old script, members form a cluster and serve clients",
    run: (binary) =>
      withOwnCertificates(binary, (root) => {
        const usage = "keyUsage=keyEncipherment,dataEncipherment";
        const server = root.issue("members", `subjectAltName=IP:127.0.0.1\n${usage}`);
        // The authority has this name too.
        const withoutKeyIds = "authorityKeyIdentifier=none\nsubjectKeyIdentifier=none";
        const client = root.issue("ca", `extendedKeyUsage=anyExtendedKeyUsage\n${withoutKeyIds}`);
        return { ca: root.ca, server, client };
      }),
  },
  {
    title: "a certificate and the key of another one end the start, and the log says that they do not match",
    run: async (binary) => {
      const plan = await planCluster(1, { withTls: true });
      const [member] = plan.members;
      const { server, client } = plan.tls!;
      for (const flag of ["--key-file", "--peer-key-file"]) {
        const args = [...memberArgs(binary, member!, plan.members), flag, client.key];
        const { code, stderr } = await runToEnd(binary.path, args);
        expect(code).toBe(1);
        expect(stderr).toContain("tls: private key does not match public key");
        if (binary.ours) expect(stderr).toContain(`${client.key} does not belong to ${server.cert}`);
      }
      await plan.directory.remove();
    },
  },
];

describe("TLS for clients", () => describeBinaries(clientCases));
describe("TLS between members", () => describeBinaries(peerCases));
describe("TLS files", () => describeBinaries(fileCases));
