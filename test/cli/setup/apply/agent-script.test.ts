/** If this fails, `setup apply` restores backups that the cluster has stopped writing to. */
import { spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { agentScript } from "../../../../src/cli/setup/apply/agent-script.js";
import { makeTempDir } from "../../../support/temp-dir.js";

test.each([
  ["ETCD_BACKUP_DIR=/own", "s3://planned", "saves backups to /own, not to s3://planned"],
  ["ETCD_BACKUP_DIR=/own", undefined, "restores"],
  ['ETCD_BACKUP_DIR="s3://planned"', "s3://planned", "restores"],
  ["#ETCD_BACKUP_DIR=/own", "s3://planned", "restores"],
])("a host with %s, where the plan assumes %s", async (setting, assumed, said) => {
  const { path, remove } = await makeTempDir("agent");
  onTestFinished(remove);
  for (const [name, text] of Object.entries({ default: setting, options: "", assumed }))
    if (text !== undefined) await writeFile(join(path, name), `${text}\n`);
  const functions = agentScript.slice(agentScript.indexOf("etc="), agentScript.indexOf("answer()"));
  // It ends before its first change to the host.
  const call = "work=$0; systemctl() { :; }; check_package() { echo restores; exit; }; set -e; do_restore";
  const script = `${functions.replaceAll("/etc/default/quorate", "$work/default")}\n${call}`;
  expect(spawnSync("bash", ["-c", script, path], { encoding: "utf8" }).stdout).toContain(said);
});
