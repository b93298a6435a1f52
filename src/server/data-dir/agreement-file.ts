/** Keeps the agreement of a bootstrap (core/start/next-step.ts) in `<data-dir>/agreement`, until there is a Raft log. */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { DamageError } from "../../base/etcd/errors.js";
import type { BootstrapRecord } from "../../member/start/start-loop.js";
import { syncDirectory } from "../../storage/directory.js";
import { replaceFile } from "../../storage/replace-file.js";
import type { ServerConfig } from "../flags/server-config.js";
import { contentOf, readRecord } from "./lineage-file.js";

export const agreementFile = "agreement";

/** Undefined deletes the file. */
export async function storeAgreement(
  config: ServerConfig,
  record: BootstrapRecord | undefined,
): Promise<void> {
  const path = join(config.dataDir, agreementFile);
  if (record !== undefined) return replaceFile(path, contentOf({ flags: flagsOf(config), record }));
  if (!existsSync(path)) return;
  await rm(path);
  await syncDirectory(config.dataDir);
}

/** Deletes an agreement that is damaged, or was made under other flags. To the others that looks like a wipe. */
export async function loadAgreement(config: ServerConfig): Promise<BootstrapRecord | undefined> {
  try {
    const stored = readRecord<{ flags: string; record: BootstrapRecord }>(
      join(config.dataDir, agreementFile),
    );
    if (stored?.flags === flagsOf(config)) return stored.record;
  } catch (error) {
    if (!(error instanceof DamageError)) throw error;
  }
  await storeAgreement(config, undefined);
  return undefined;
}

function flagsOf({ name, bootstrap }: ServerConfig): string {
  const { initialCluster, token, restoreFrom, restoreAcceptRevision } = bootstrap;
  return JSON.stringify([name, initialCluster, token, restoreFrom + restoreAcceptRevision]);
}
