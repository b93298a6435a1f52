/** What the tests of failovers do at a site: start it again at the same address, and type commands there. */
import { expect, onTestFinished } from "vitest";
import type { ServerFlags, TestServer } from "../../../src/embedded/testing.js";
import { run } from "../../cli/fake-host.js";
import { freePorts } from "../../support/ports.js";
import { makeTempDir } from "../../support/temp-dir.js";

/** The flags of a member that keeps its data and its client URL over restarts. */
export async function lastingSite(
  scheme = "http",
): Promise<ServerFlags & { readonly listenClientUrls: string }> {
  const { path, remove } = await makeTempDir("site");
  onTestFinished(remove);
  const [port] = await freePorts(1);
  return { dataDir: path, listenClientUrls: `${scheme}://127.0.0.1:${port}` };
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
export function outcomeOfPut(client: ReturnType<TestServer["client"]>): Promise<string> {
  return client.kv.put("probe", "", { timeoutMs: 500 }).then(
    () => "accepted",
    (error: Error) => error.message,
  );
}

/** Resolves when the primary remembers the standby, and that one has all writes so far. */
export async function replicated(primary: ReturnType<TestServer["client"]>, standby: string): Promise<void> {
  const waited = (): Promise<string> =>
    primary.standby.wait(0, { standby }).then(
      () => "confirmed",
      (error: Error) => error.message,
    );
  await expect.poll(waited).toBe("confirmed");
}
