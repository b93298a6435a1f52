/**
 * What a data directory shows about earlier starts with --force-new-cluster. The file `<data-dir>/member/force-flag` exists from when the
 * member serves with the flag until it starts without it. It says "forced" if the flag has forced this cluster, and is empty otherwise.
 * A start that crashes before it serves leaves none.
 */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { ForceHistory } from "../../core/start/force.js";
import { replaceFile } from "../../storage/replace-file.js";
import { sortedSegments } from "../../storage/wal/segment-name.js";
import type { ServerConfig } from "../flags/server-config.js";

const pathOf = ({ dataDir }: ServerConfig): string => join(dataDir, "member", "force-flag");

export function earlierUseOfForce(config: ServerConfig): ForceHistory["earlierUse"] {
  if (!existsSync(pathOf(config))) return "none";
  return readFileSync(pathOf(config), "utf8") === "forced\n" ? "forced" : "unused";
}

export async function noteServedWithForce(config: ServerConfig, hasForced: boolean): Promise<void> {
  if (hasForced || !existsSync(pathOf(config)))
    await replaceFile(pathOf(config), hasForced ? "forced\n" : "");
}

export const forgetForce = (config: ServerConfig): Promise<void> => rm(pathOf(config), { force: true });

/** Implements `ForceHistory.isRewritten`. A pipe is new at each start, and a time in the future would count at each. */
export function isConfigRewritten({ configFile, walDir }: ServerConfig): boolean {
  const file = configFile === "" ? undefined : statSync(configFile, { throwIfNoEntry: false });
  if (!file?.isFile() || file.mtimeMs > Date.now()) return false;
  return sortedSegments(readdirSync(walDir)).every(
    ({ name }) => statSync(join(walDir, name)).mtimeMs < file.mtimeMs,
  );
}
