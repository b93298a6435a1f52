/** Compacts history older than --auto-compaction-retention automatically, while this member leads. */

import type { Revision } from "../../base/brand.js";
import { isStoreError, StoreError } from "../../base/etcd/errors.js";
import { formatDurationMs } from "../../base/go/values.js";
import type { LogFields } from "../../base/logger.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { ownServer } from "../../core/auth/caller.js";
import type { Retention, RevisionSample } from "../../core/member/retention.js";
import { KeepPeriod, KeepRevisions } from "../../core/member/retention.js";
import { CompactionRequest } from "../../gen/etcdserver.js";
import type { PartContext } from "../context.js";
import type { MemberRequests } from "../requests/requests.js";
import type { AutoCompaction } from "../settings.js";
import { repeat } from "../timers/repeat.js";

const caller = "member/auto-compaction";

/** Call the result to stop. */
export function autoCompact(
  config: AutoCompaction,
  deps: PartContext<"core" | "clock" | "logger" | "fail"> & { readonly requests: MemberRequests },
): () => void {
  if (config.mode === "off") return () => {};
  const { core, clock, logger } = deps;
  const sight = (): RevisionSample => {
    const { revision, gaps } = core.state.mvcc;
    return { revision, gaps, nowMs: clock.monotonicMs() };
  };
  const { retention, logFields } = retentionOf(config, sight());

  const compact = async (revision: Revision, isStopped: () => boolean): Promise<void> => {
    const fields = { revision, ...logFields };
    const startedMs = clock.monotonicMs();
    logger.info(caller, `starting auto ${config.mode} compaction`, fields);
    const error = await compactTo(revision, deps.requests);
    if (isStopped()) return;
    if (error !== undefined) {
      const retry = { "retry-interval": formatDurationMs(retention.lookIntervalMs), error: error.message };
      logger.warn(caller, `failed auto ${config.mode} compaction`, { ...fields, ...retry });
      return;
    }
    const nowMs = clock.monotonicMs();
    retention.compacted(revision, nowMs);
    const took = `${(nowMs - startedMs).toFixed(3)}ms`;
    logger.info(caller, `completed auto ${config.mode} compaction`, { ...fields, took });
  };
  const look = async (isStopped: () => boolean): Promise<void> => {
    const revision = retention.look(sight());
    // The primary decides what both sites compact.
    const decides = core.raft.state.role === "leader" && !core.state.replication.isReadOnly;
    if (revision !== undefined && decides) await compact(revision, isStopped);
  };
  return repeat(retention.lookIntervalMs, look, deps).stop;
}

/** Returns the rule, and the fields that describe it in log lines, as in etcd. */
function retentionOf(
  config: Exclude<AutoCompaction, { readonly mode: "off" }>,
  start: RevisionSample,
): { readonly retention: Retention; readonly logFields: LogFields } {
  if (config.mode === "periodic") {
    const { retentionMs } = config;
    const logFields = { "compact-period": formatDurationMs(retentionMs) };
    return { retention: new KeepPeriod(retentionMs, start), logFields };
  }
  const { revisions } = config;
  return {
    retention: new KeepRevisions(revisions),
    logFields: { "revision-compaction-retention": revisions },
  };
}

/** Compacts through the log, like a client. It is no error that a client or another member did so before. */
async function compactTo(revision: Revision, requests: MemberRequests): Promise<StoreError | undefined> {
  const body = CompactionRequest.encode({ revision: BigInt(revision), physical: false }).finish();
  try {
    await requests.propose(RequestField.Compaction, body, ownServer);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (!isStoreError(error, "Compacted")) return error;
  }
  return undefined;
}
