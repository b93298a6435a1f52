/** A server whose data directory can be saved and put back, behind a proxy that keeps its clients away meanwhile. */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { connect } from "../../src/client/index.js";
import { startServer } from "../../src/embedded/testing.js";
import { makeTempDir } from "../support/temp-dir.js";
import { startProxy } from "./breaking-proxy.js";

export async function startRestorableServer() {
  const directory = await makeTempDir("restore");
  const [dataDir, backup] = [join(directory.path, "data"), join(directory.path, "backup")];
  let server = await startServer({ dataDir });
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
  return {
    proxy,
    /** A client behind the proxy. */
    far,
    /** A client of the present server. */
    near: () => server.client({ timeouts }),
    /** Restarts the server, and saves its data in between. */
    async save(): Promise<void> {
      await server.stop();
      cpSync(dataDir, backup, { recursive: true });
      server = await startServer({ dataDir, listenClientUrls });
    },
    /** Starts the server with the saved data. `far` reaches it after `proxy.resume()`. */
    async restore(): Promise<void> {
      proxy.pause();
      await server.stop();
      server = await startServer({ dataDir: backup, listenClientUrls });
    },
  };
}
