/** A primary and its standby inside a test, and what an operator does at either site. */
import { expect, onTestFinished } from "vitest";
import { type ConnectOptions, connect, type QuorateClient } from "../../../src/client/index.js";
import { type ServerFlags, startServer, type TestServer } from "../../../src/embedded/testing.js";
import { startProxy } from "../../client/breaking-proxy.js";
import { run } from "../../support/fakes/fake-host.js";
import { freePorts } from "../../support/network/ports.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";

export interface TwoSites {
  readonly first: TestServer;
  readonly standby: TestServer;
}

export async function startSites(): Promise<TwoSites> {
  const first = await server();
  const standby = await server({ standbyOf: [first.endpoint] });
  await caughtUp(first.client(), standby.client());
  return { first, standby };
}

export async function server(flags: Parameters<typeof startServer>[0] = {}): Promise<TestServer> {
  const started = await startServer(flags);
  onTestFinished(() => started.stop());
  return started;
}

/** Resolves when the standby has everything that the primary has now. */
export async function caughtUp(first: QuorateClient, standby: QuorateClient): Promise<void> {
  const revision = (await first.kv.get("x")).header!.revision;
  const until = BigInt(Date.now());
  const hasAll = async (): Promise<unknown> => {
    const { role, problem, header, timeMs } = await standby.standby.status();
    return { role, problem, hasAll: header!.revision >= revision && timeMs >= until };
  };
  await expect.poll(hasAll).toEqual({ role: "standby", problem: "", hasAll: true });
}

export function clientOf(
  endpoints: readonly string[],
  options: Omit<ConnectOptions, "endpoints"> = {},
): QuorateClient {
  const client = connect({ balance: "ordered", learnEndpoints: false, ...options, endpoints });
  onTestFinished(() => client.close());
  return client;
}

/** The flags of a member that keeps its data and its client URL over restarts. */
export async function lastingSite(
  scheme = "http",
): Promise<ServerFlags & { readonly listenClientUrls: string }> {
  const path = await tempPathForTest("site");
  const [port] = await freePorts(1);
  return { dataDir: path, listenClientUrls: `${scheme}://127.0.0.1:${port}` };
}

/** A site that the other one reaches through `link` alone. `local` is a client beside it. */
export async function siteBehindLink(flags: ServerFlags = {}) {
  const own = await lastingSite();
  const link = await startProxy(new URL(own.listenClientUrls).host);
  onTestFinished(() => link.stop());
  const url = `http://${link.endpoint}`;
  const all = { ...own, advertiseClientUrls: url, ...flags };
  const site = await server(all);
  return {
    site,
    flags: all,
    link,
    url,
    endpoint: own.listenClientUrls,
    local: clientOf([own.listenClientUrls]),
  };
}

/** Two sites that both accept writes, because both links are down. Each has the key "both". */
export async function splitBrain() {
  const a = await siteBehindLink();
  const b = await siteBehindLink({ standbyOf: [a.url] });
  await a.local.kv.put("both", "1");
  await replicated(a.local, b.url);
  for (const { link } of [a, b]) link.pause();
  await b.local.standby.promote();
  return { a, b };
}

export function roleOf(client: QuorateClient): Promise<string> {
  return client.standby.status().then(({ role }) => role);
}

/** Returns all that `quorate` prints. */
export async function typed(
  { endpoint }: Pick<TestServer, "endpoint">,
  ...words: readonly string[]
): Promise<string> {
  const { out, error } = await run([...words, `--endpoints=${endpoint}`], { program: "quorate" });
  return `${out}${error}`;
}

/** Resolves with "accepted", or with the error of a put. */
export function outcomeOfPut(client: QuorateClient): Promise<string> {
  return client.kv.put("probe", "", { timeoutMs: 500 }).then(
    () => "accepted",
    (error: Error) => error.message,
  );
}

/** Resolves when the primary remembers the standby, and that one has all writes so far. */
export async function replicated(primary: QuorateClient, standby: string): Promise<void> {
  const waited = (): Promise<string> =>
    primary.standby.wait(0, { standby }).then(
      () => "confirmed",
      (error: Error) => error.message,
    );
  await expect.poll(waited).toBe("confirmed");
}
