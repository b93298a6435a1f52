/** A member for the tests of export and import, of quorate or of etcd. */
import { afterAll, beforeAll, beforeEach } from "vitest";
import { Checksum } from "../../../src/base/exchange/checksum.js";
import { connect, put, type QuorateClient } from "../../../src/client/index.js";
import { etcdVersion, type RealEtcd, startEtcd } from "../../client/real-etcd.js";
import { type RunOptions, run } from "../../support/fakes/fake-host.js";
import { startQuorate } from "../one-quorate.js";

type Start = (flags?: readonly string[]) => Promise<RealEtcd>;

export const servers: readonly (readonly [string, Start])[] = [
  ["quorate", startQuorate],
  ...(etcdVersion === undefined ? [] : [["etcd", startEtcd] as const]),
];

export class Site {
  server!: RealEtcd;
  client!: QuorateClient;

  /** Each test of the suite finds it without keys. */
  constructor(start: Start, flags: readonly string[] = []) {
    beforeAll(async () => {
      this.server = await start(flags);
      this.client = connect({ endpoints: [this.server.endpoint], timeouts: { callMs: 60_000 } });
    });
    beforeEach(async () => {
      await this.client.kv.delete("", { prefix: true });
    });
    afterAll(async () => {
      await this.client.close();
      await this.server.stop();
    });
  }

  async quorate(words: readonly string[], options: RunOptions = {}, endpoint = this.server.endpoint) {
    const all = [...words, `--endpoints=${endpoint}`, "--command-timeout=60s"];
    const { exitCode, out, error } = await run(all, { program: "quorate", ...options });
    return { exitCode, out: out.toString(), error };
  }

  import(stdin: NonNullable<RunOptions["stdin"]>, ...flags: readonly string[]) {
    return this.quorate(["import", ...flags], { stdin });
  }

  async fill(pairs: Readonly<Record<string, string>>): Promise<void> {
    const puts = Object.entries(pairs).map(([key, value]) => put(key, value));
    for (let at = 0; at < puts.length; at += 100)
      await this.client
        .txn()
        .then(...puts.slice(at, at + 100))
        .commit();
  }

  async stored(): Promise<Record<string, string>> {
    const { kvs } = await this.client.kv.get("", { prefix: true });
    return Object.fromEntries(kvs.map(({ key, value }) => [String(key), String(value)]));
  }

  async revision(): Promise<bigint> {
    return (await this.client.kv.get("any")).header!.revision;
  }
}

/** A file as people write it. */
export function linesOf(pairs: Readonly<Record<string, string>>): string {
  return Object.entries(pairs)
    .map(([key, value]) => `${JSON.stringify({ key, value })}\n`)
    .join("");
}

export function exportOf(prefix: string, pairs: Readonly<Record<string, string>>): string {
  const checksum = new Checksum(Buffer.from(prefix));
  for (const [key, value] of Object.entries(pairs))
    checksum.add({ key: Buffer.from(key), value: Buffer.from(value), lease: 0n });
  return `{"export":"begin","prefix":"${prefix}"}\n${linesOf(pairs)}{"export":"end","checksum":"${checksum.text}"}\n`;
}

/** app/0000, app/0001 and so on. */
export function numbered(count: number, value = "v"): Record<string, string> {
  return Object.fromEntries(
    Array.from({ length: count }, (_, at) => [`app/${String(at).padStart(4, "0")}`, value]),
  );
}
