/** The TLS files of one member, with its real peer listener, dialer and inventory, but without the member. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { silentLogger } from "../../../src/base/logger.js";
import { loadConfig } from "../../../src/server/flags/load-config.js";
import { peerDialers } from "../../../src/server/network/peer-connector.js";
import { memoryOfProcess } from "../../../src/server/process/process-memory.js";
import { renewalMsMax } from "../../../src/server/tls/certificate-files.js";
import { CertificateInventory } from "../../../src/server/tls/certificate-inventory.js";
import { type LinkedPeer, peerTrials } from "../../../src/server/tls/peer-trials.js";
import { listenTls } from "../../../src/server/tls/tls.js";
import { startServer } from "../network/grpc-server.js";
import { makeTempDir } from "../temp-dir.js";
import { type Built, build, ext, keyPem, loopback, pem } from "./built-certificates.js";

export const newCa = (name: string): Built => build({ name, extensions: [ext.ca()] });
export const issued = (issuer: Built, name = "member"): Built =>
  build({ name, issuer, extensions: [ext.names(loopback)] });

export interface FilesPlan {
  readonly name?: string;
  readonly own: Built;
  readonly trusted: readonly Built[];
  /** By name. */
  readonly moreFiles?: Readonly<Record<string, Buffer>>;
  /** "./" stands for the folder of the files. */
  readonly flags?: readonly string[];
}

export type MemberFiles = Awaited<ReturnType<typeof memberFiles>>;

/** All of it ends with the test. */
export async function memberFiles({ name = "m1", own, trusted, moreFiles = {}, flags = [] }: FilesPlan) {
  const temp = await makeTempDir("member-files");
  onTestFinished(() => temp.remove());
  const folder = join(temp.path, "tls");
  mkdirSync(folder);
  const path = (file: string): string => join(folder, file);
  const write = (file: string, content: Buffer | string): void => writeFileSync(path(file), content);
  const files = { "peer.crt": pem([own]), "peer.key": keyPem(own), "ca.crt": pem(trusted), ...moreFiles };
  for (const [file, content] of Object.entries(files)) write(file, content);
  const usual = [
    "--peer-cert-file=./peer.crt",
    "--peer-key-file=./peer.key",
    "--peer-trusted-ca-file=./ca.crt",
  ];
  const args = [...usual, ...flags].map((flag) => flag.replace("./", `${folder}/`));
  const loaded = await loadConfig({ args, environment: {}, defaultHost: undefined, extensions: [] });
  if (loaded.kind !== "run") throw new Error(JSON.stringify(loaded));
  const { config } = loaded;

  const logged: string[] = [];
  const logger = { ...silentLogger, warn: (_caller: string, text: string) => void logged.push(text) };
  const resolver = { reverse: async () => [], lookup: async () => ["127.0.0.1"], reached() {} };
  const address = { url: "https://127.0.0.1:1", endpoint: "peer", alsoPlain: false } as const;
  const { source, ...tls } = listenTls(config.peerTls, config.tlsPolicy, address, { log: logger, resolver });
  const server = await startServer({ tls, endpoint: "peer" });
  onTestFinished(() => server.close());
  const host = {
    holdsProcess: true,
    reach: <Connect>(connect: Connect) => connect,
    memory: memoryOfProcess(),
  };
  const dialers = peerDialers(config, host, { logger, addresses: resolver as never });

  const state = { laterMs: 0, linked: [] as readonly LinkedPeer[], requests: 0 };
  const nowMs = (): number => Date.now() + state.laterMs;
  const registry = new MetricRegistry();
  const inventory = new CertificateInventory({ registry, logger, nowMs });
  inventory.add(source);
  inventory.add(dialers.certificateSource);
  const openRequest: typeof dialers.openRequest = (...request) => {
    state.requests++;
    return dialers.openRequest(...request);
  };
  inventory.addTrials(peerTrials(config.peerTls, { openRequest, linked: () => state.linked, nowMs }));
  return {
    name,
    urls: [`https://127.0.0.1:${server.port}`],
    ...{ folder, path, write, state, logged, inventory, server, dialers },
    writePair(pair: Built): void {
      write("peer.crt", pem([pair]));
      write("peer.key", keyPem(pair));
    },
    /** For the reports, the time that a renewal may take is then over. */
    wait(ms = renewalMsMax): void {
      state.laterMs += ms;
    },
    view: async () => ({ name, certificates: await inventory.report({ withClients: false }) }),
    /** The series of `quorate_certificate_problems`, without the folder. */
    async metric(): Promise<readonly string[]> {
      await inventory.refreshMetrics();
      const text = registry.text("prometheus", /certificate_problems/).replaceAll(`${folder}/`, "");
      return text.match(/\{.*/g) ?? [];
    },
  };
}
