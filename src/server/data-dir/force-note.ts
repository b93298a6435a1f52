/**
 * Tells a --force-new-cluster that was forgotten from one that an operator has just added. The empty file `<data-dir>/member/force-flag`
 * exists from when the member serves with the flag until it starts without it. A start that crashes before it serves leaves none.
 */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { replaceFile } from "../../storage/replace-file.js";
import type { ServerConfig } from "../flags/server-config.js";

const pathOf = ({ dataDir }: ServerConfig): string => join(dataDir, "member", "force-flag");

export const hasServedWithForce = (config: ServerConfig): boolean => existsSync(pathOf(config));

export async function noteServedWithForce(config: ServerConfig): Promise<void> {
  if (!hasServedWithForce(config)) await replaceFile(pathOf(config), "");
}

export const forgetForce = (config: ServerConfig): Promise<void> => rm(pathOf(config), { force: true });
