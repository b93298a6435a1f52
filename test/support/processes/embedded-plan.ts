/** Embedded members with the state auto, on free ports. They end with the test. */
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { QuorateServer, type ServerOptions } from "../../../src/embedded/server.js";
import { freePorts } from "../network/ports.js";
import { makeTempDir } from "../temp-dir.js";

export async function planEmbedded(count: number) {
  const directory = await makeTempDir("self-managed");
  const urls = (await freePorts(count)).map((port) => `http://127.0.0.1:${port}`);
  const servers: QuorateServer[] = [];
  onTestFinished(() => Promise.all(servers.map((server) => server.stop())).then(directory.remove));
  const path = (name: string) => join(directory.path, name);
  const create = (at: number, flags: Partial<ServerOptions> = {}): QuorateServer => {
    const server = new QuorateServer({
      name: `m${at}`,
      dataDir: path(`m${at}`),
      listenClientUrls: "http://127.0.0.1:0",
      listenPeerUrls: urls[at]!,
      initialCluster: urls.map((url, index) => `m${index}=${url}`).join(),
      initialClusterState: "auto",
      ...flags,
    });
    servers.push(server);
    return server;
  };
  /** Starts m0, and stops it when it waits. Returns the reason and the advice. */
  const reason = async (flags: Partial<ServerOptions> = {}): Promise<string> => {
    let said = "";
    const warn = (_caller: string, text: string, fields?: { readonly advice?: unknown }): void => {
      if (!text.startsWith("m0 waits") || text.includes("it is restoring")) return;
      said = `${text}\n${fields?.advice}`;
      void server.stop();
    };
    const server = create(0, { ...flags, logger: { ...silentLogger, warn } });
    await expect(server.start()).rejects.toThrow("the server was stopped");
    return said;
  };
  return { create, reason, path, urls };
}
