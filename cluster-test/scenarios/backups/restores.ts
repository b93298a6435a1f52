/** Restores to a time, and judges the result by what the clients saw. */
import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import type { MemoryBucket } from "../../../test/support/network/memory-bucket.js";
import { runToEnd } from "../../../test/support/processes/child-process.js";
import { planCluster, restoreFlagsOf, startMember } from "../../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import type { TimedPut } from "../../workloads/writers.js";

/** The archive has the time at which its writer applied an entry, and a follower on a busy host does that after the client's answer. */
export const applyLagMsMax = 2_000;
/** Of the times in the archive. */
const resolutionMs = 100;

export async function contentOf(client: QuorateClient) {
  const { kvs, header } = await client.kv.get("", { prefix: true });
  const puts = kvs.map(({ key, value, modRevision }) => ({
    key: String(key),
    value: String(value),
    revision: Number(modRevision),
  }));
  return { revision: Number(header!.revision), puts };
}

type Content = Awaited<ReturnType<typeof contentOf>>;

export interface Model {
  readonly acknowledged: readonly TimedPut[];
  /** Each key is put once, so this is the whole history, with the puts whose answers were lost. */
  readonly last: Content;
}

export interface Restore {
  readonly stderr: string;
  /** Undefined if the command has failed. */
  readonly content?: Content;
}

export async function restoreTo(
  timeMs: number,
  binary: ServerBinary,
  { url, env }: MemoryBucket,
): Promise<Restore> {
  await using plan = await planCluster(1);
  const { members } = plan;
  const args = [
    "snapshot",
    "restore",
    url,
    `--to-time=${new Date(timeMs).toISOString()}`,
    ...restoreFlagsOf(members[0]!),
  ];
  const { code, stderr } = await runToEnd(join(dirname(binary.path), "etcdutl"), args, { env });
  if (code !== 0) return { stderr };
  await using member = startMember(binary, members[0]!, { members, extraArgs: [] });
  await member.healthy();
  await using client = connect({ endpoints: [member.endpoint] });
  return { stderr, content: await contentOf(client) };
}

/** "rough": the command has named the revisions that may be missing. The last two are refusals. */
export type Outcome = "exact" | "rough" | "expired" | "gap";

/** Throws if a promise is broken. `keptSinceMs`: retention must keep every later state. */
export function judge(
  { stderr, content }: Restore,
  timeMs: number,
  keptSinceMs: number,
  { acknowledged, last }: Model,
): Outcome {
  const broken = (text: string): Error =>
    new Error(`the restore to ${new Date(timeMs).toISOString()} ${text}:\n${stderr}`);
  if (content === undefined) {
    if (stderr.includes("is older than the oldest backup") && timeMs < keptSinceMs) return "expired";
    if (stderr.includes("The next backup is")) return "gap";
    throw broken("has failed");
  }
  const { revision, puts } = content;
  if (
    !isDeepStrictEqual(
      puts,
      last.puts.filter((put) => put.revision <= revision),
    )
  )
    throw broken(`has other keys than the cluster had at revision ${revision}`);
  const early = acknowledged.find((put) => put.revision <= revision && put.sentMs > timeMs + resolutionMs);
  if (early) throw broken(`has revision ${early.revision}, which was sent ${early.sentMs - timeMs} ms later`);
  const named = /"to-revision":(\d+)/.exec(stderr)?.[1];
  const missing = acknowledged.find(
    (put) => put.revision > Number(named ?? revision) && put.acknowledgedMs < timeMs - applyLagMsMax,
  );
  if (missing)
    throw broken(
      `silently lacks revision ${missing.revision}, which was acknowledged ${timeMs - missing.acknowledgedMs} ms earlier`,
    );
  return named === undefined ? "exact" : "rough";
}
