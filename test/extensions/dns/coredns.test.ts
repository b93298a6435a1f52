/**
 * CoreDNS reads the same keys from the same member. Whoever moves from it to --dns-listen gets the same answers, to each of
 * some thousand questions. The exception is NXDOMAIN for a name that exists.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { DecodedPacket } from "dns-packet";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { connect } from "../../../src/client/index.js";
import { type Asked, type AskOptions, DnsClient } from "../../support/clients/dns-client.js";
import { freePorts } from "../../support/network/ports.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { findProgram, requireOurBinary } from "../../support/processes/server-binary.js";
import { makeTempDir, type TempDir } from "../../support/temp-dir.js";
import { goTool } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { questions, records, zones } from "./coredns-cases.js";

const leaseSeconds = 50_000;
/** Questions that are under way at the same time. */
const batchSize = 50;

/** What a client sees of an answer. Serial numbers are times. */
function visible(packet: DecodedPacket) {
  const sections = [packet.answers, packet.authorities, packet.additionals].map((section) =>
    section!.map((record) => {
      if (record.type === "OPT") return { edns: record.udpPayloadSize };
      const data = record.type === "SOA" ? { ...record.data, serial: 0 } : record.data;
      return `${record.name} ${record.ttl} ${record.type} ${textOf(data)}`;
    }),
  );
  const { flag_aa, flag_tc, flag_rd, flag_ra } = packet;
  return { code: (packet as { rcode?: string }).rcode, flag_aa, flag_tc, flag_rd, flag_ra, sections };
}

function textOf(data: unknown): string {
  return Array.isArray(data) ? Buffer.concat(data as Buffer[]).toString() : JSON.stringify(data);
}

describe("DNS answers", () => {
  const titles = {
    "over UDP without EDNS": undefined,
    "over UDP with EDNS": { ednsBytes: 1_232 },
    "over UDP with EDNS and a small buffer": { ednsBytes: 700 },
  } satisfies Record<string, AskOptions | undefined>;
  const withLease = "may be kept for as long as a lease lasts, as with CoreDNS";
  if (findProgram("go") === undefined) {
    leaveOut([...Object.keys(titles), withLease, "over TCP"], "go is not in PATH");
    return;
  }
  let cluster: ProcessCluster;
  let directory: TempDir;
  let coredns: TestProcess;
  let ours: DnsClient;
  let theirs: DnsClient;

  beforeAll(async () => {
    const [ourPort, theirPort] = await freePorts(2);
    const extraArgs = [`--dns-listen=127.0.0.1:${ourPort}`, `--dns-zones=${zones}`];
    cluster = await ProcessCluster.start(requireOurBinary(), { count: 1, extraArgs });
    const client = connect({ endpoints: cluster.endpoints });
    for (const [key, value] of records) await client.kv.put(key, value);
    const { ID: lease } = await client.leases.grant(leaseSeconds);
    await client.kv.put("/skydns/test/leases/leased", '{"host":"10.13.0.1"}', { lease });
    await client.close();
    directory = await makeTempDir("coredns");
    const corefile = join(directory.path, "Corefile");
    const blocks = zones.map((zone) => `${zone}:${theirPort}`).join(" ");
    const etcd = `etcd {\n path skydns\n endpoint http://${cluster.endpoints[0]}\n }`;
    await writeFile(corefile, `${blocks} {\n bind 127.0.0.1\n bufsize 1232\n ${etcd}\n}\n`);
    const options = { cwd: directory.path };
    coredns = new TestProcess(await goTool("coredns"), ["-conf", corefile], options);
    await coredns.stdout.waitFor("its version", (line) => line.startsWith("CoreDNS-"));
    [ours, theirs] = [await DnsClient.to(ourPort!), await DnsClient.to(theirPort!)];
  });

  afterAll(async () => {
    await ours?.[Symbol.asyncDispose]();
    await theirs?.[Symbol.asyncDispose]();
    await coredns?.kill();
    await cluster?.destroy();
    await directory?.remove();
  });

  async function exists(name: string): Promise<boolean> {
    return zones.includes(name) || visible(await theirs.ask({ name, type: "A" })).code !== "NXDOMAIN";
  }

  /** Asks both, in batches, and compares. */
  async function compare(
    ask: (client: DnsClient, batch: readonly Asked[]) => Promise<readonly DecodedPacket[]>,
  ) {
    const different: object[] = [];
    for (let at = 0; at < questions.length; at += batchSize) {
      const batch = questions.slice(at, at + batchSize);
      const [our, their] = await Promise.all([ask(ours, batch), ask(theirs, batch)]);
      for (const [index, asked] of batch.entries()) {
        const [mine, other] = [visible(our[index]!), visible(their[index]!)];
        if (other.code === "NXDOMAIN" && (await exists(asked.name))) other.code = "NOERROR";
        if (!isDeepStrictEqual(mine, other)) different.push({ asked, ours: mine, theirs: other });
      }
    }
    expect(different).toEqual([]);
  }

  test.each(Object.entries(titles))("%s are those of CoreDNS", (_title, options) =>
    compare((client, batch) => Promise.all(batch.map((asked) => client.ask(asked, options)))),
  );

  test(withLease, async () => {
    const ttl = async (client: DnsClient): Promise<number> => {
      const { answers } = await client.ask({ name: "leased.leases.test", type: "A" });
      return (answers![0] as { ttl: number }).ttl;
    };
    // The first answer comes before the leader has said how much time is left.
    let our = 0;
    while (our <= 30) our = await ttl(ours);
    const their = await ttl(theirs);
    for (const seconds of [our, their]) expect(seconds).toBeLessThanOrEqual(leaseSeconds);
    expect(Math.abs(our - their)).toBeLessThan(leaseSeconds / 10);
  });

  test("over TCP are those of CoreDNS", () => compare((client, batch) => client.askOverTcp(batch)));
});
