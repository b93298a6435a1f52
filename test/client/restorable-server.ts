/** A server whose data directory can be saved and put back, behind a proxy that keeps its clients away meanwhile. */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { type ConnectOptions, connect } from "../../src/client/index.js";
import { startServer } from "../../src/embedded/testing.js";
import { run } from "../support/fakes/fake-host.js";
import { makeTempDir } from "../support/temp-dir.js";
import { startProxy } from "./breaking-proxy.js";

export async function startRestorableServer() {
  const directory = await makeTempDir("restore");
  const dataDir = join(directory.path, "data");
  let backup = join(directory.path, "backup");
  let restores = 0;
  let server = await startServer({ dataDir });
  const snapshot = join(directory.path, "snapshot.db");
  const listenClientUrls = server.endpoint;
  const proxy = await startProxy(server.endpoint.replace("http://", ""));
  const timeouts = { dialMs: 60_000, callMs: 60_000 };
  const far = connect({ endpoints: [proxy.endpoint], timeouts });
  onTestFinished(async () => {
    await far.close();
    proxy.stop();
    await server.stop();
    await directory.remove();
  });
  async function restore(): Promise<void> {
    proxy.pause();
    await server.stop();
    server = await startServer({ dataDir: backup, listenClientUrls });
  }
  return {
    proxy,
    /** A client behind the proxy. */
    far,
    /** A client of the present server. */
    near: (options: Partial<ConnectOptions> = {}) => server.client({ timeouts, ...options }),
    /** Restarts the server, and saves its data in between. */
    async save(): Promise<void> {
      await server.stop();
      cpSync(dataDir, backup, { recursive: true });
      server = await startServer({ dataDir, listenClientUrls });
    },
    /** Starts the server with the saved data. `far` reaches it after `proxy.resume()`. */
    restore,
    async saveSnapshot(): Promise<void> {
      const outcome = await run(["snapshot", "save", snapshot, `--endpoints=${server.endpoint}`]);
      expect(outcome).toMatchObject({ exitCode: 0 });
    },
    /** As `restore`, but the store starts a new timeline. */
    async restoreSnapshot(...flags: readonly string[]): Promise<void> {
      backup = join(directory.path, `restored-${++restores}`);
      const outcome = await run(["snapshot", "restore", snapshot, `--data-dir=${backup}`, ...flags], {
        program: "etcdutl",
      });
      expect(outcome).toMatchObject({ exitCode: 0 });
      await restore();
    },
  };
}
