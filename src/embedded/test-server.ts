/** One member for tests: temporary data, a free port, and nothing left of it afterwards. */
import { silentLogger } from "../base/logger.js";
import { type ConnectOptions, connect, type QuorateClient } from "../client/index.js";
import { embedMember, emptyStore, type RunningServer } from "../server/embed.js";
import { flagTexts, withAdvertisedUrls } from "./flag-texts.js";
import { keepProcessAlive, quietClock } from "./quiet-clock.js";
import { requireNode } from "./require-node.js";
import type { ServerFlags } from "./server-flags.js";
import { makeTemporaryDirectory, removeTemporaryDirectory } from "./temporary-directory.js";

/** Options of a client without its endpoints, which are the server's. */
export type TestClientOptions = Omit<ConnectOptions, "endpoints">;

export interface TestServer extends AsyncDisposable {
  /** `http://127.0.0.1:<port>`, for any client of etcd. */
  readonly endpoint: string;
  /** A client of this server. It is closed with the server, if not before. */
  client(options?: TestClientOptions): QuorateClient;
  /**
   * Removes all keys with their history, leases, alarms, users and roles, in a few milliseconds. The revision continues:
   * a watch of the last test would otherwise wait for revisions that never come.
   */
  reset(): Promise<void>;
  /** Stops the server and removes its data. `await using` does the same at the end of the block. */
  stop(): Promise<void>;
}

/**
 * Starts a server and resolves when it serves. It prints nothing, and does not keep the process alive. `flags` change what it
 * does, for example `{ maxTxnOps: 1000 }`. Rejects if a flag is wrong.
 */
export async function startServer(flags: ServerFlags = {}): Promise<TestServer> {
  requireNode("quorate/testing");
  return keepProcessAlive(start(flags));
}

async function start(flags: ServerFlags): Promise<TestServer> {
  const dataDir = flags.dataDir ?? makeTemporaryDirectory();
  const removeData = (): void => {
    if (flags.dataDir === undefined) removeTemporaryDirectory(dataDir);
  };
  try {
    const url = "http://127.0.0.1:0";
    const { advertiseClientUrls = url } = withAdvertisedUrls(flags);
    const peerUrl = "http://127.0.0.1:2380";
    const texts = flagTexts({
      name: "test",
      listenClientUrls: url,
      // Nobody connects to it: a lone member opens no port for others.
      initialAdvertisePeerUrls: peerUrl,
      initialCluster: `${flags.name ?? "test"}=${peerUrl}`,
      unsafeNoFsync: true,
      ...flags,
      advertiseClientUrls,
      dataDir,
    });
    const server = await embedMember(texts, {
      clock: quietClock,
      logger: silentLogger,
      holdsProcess: false,
      turned: () => {},
      reach: (connect) => connect,
      alone: flags.listenPeerUrls === undefined,
      guardsMemory: false,
    });
    await server.ready;
    return new RunningTestServer(server, removeData);
  } catch (error) {
    removeData();
    throw error;
  }
}

class RunningTestServer implements TestServer {
  readonly endpoint: string;
  private readonly clients = new Set<QuorateClient>();
  private stopping: Promise<void> | undefined;

  constructor(
    private readonly server: RunningServer,
    private readonly removeData: () => void,
  ) {
    this.endpoint = server.clientUrls[0]!;
  }

  client(options: TestClientOptions = {}): QuorateClient {
    const client = connect({ learnEndpoints: false, ...options, endpoints: [this.endpoint] });
    this.clients.add(client);
    return client;
  }

  reset(): Promise<void> {
    return keepProcessAlive(emptyStore(this.server.member));
  }

  stop(): Promise<void> {
    this.stopping ??= keepProcessAlive(this.close());
    return this.stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  private async close(): Promise<void> {
    await Promise.all([...this.clients].map((client) => client.close()));
    await this.server.abort();
    this.removeData();
  }
}
