/** The files with variables that the admin edits. No command passes one on to the hosts before it has read it strictly. */
import { toUtf8 } from "../../base/text/given-text.js";
import { escapeControls } from "../../base/text/printed-text.js";
import { CliFailure, ExitCode } from "../failure.js";
import type { Draft } from "./draft.js";
import { readEnvFile } from "./env-file.js";
import { folderOf, type Plan } from "./plan.js";

/**
 * Rewrites what has one meaning, but not for systemd: "export", a byte-order mark, and UTF-16. Compose reads its files by other rules.
 * Errors: CliFailure for any other fault.
 */
export function cleanOwnSettings(draft: Draft, plan: Plan): void {
  if (plan.isCompose) return;
  const paths = ["members.env", "bucket.env", ...plan.hosts.map((host) => `${folderOf(host)}/settings.env`)];
  for (const path of paths.filter((each) => draft.has(each))) {
    // As Latin-1, every other byte stays what it is.
    const given = toUtf8(draft.read(path).bytes).toString("latin1");
    const text = given.replaceAll("\r\n", "\n").replace(/^export[ \t]+(?=\w)/gm, "");
    const { faults, shellFaults } = readEnvFile(text);
    // admin.env sources that one.
    const all = path === "bucket.env" ? [...faults, ...shellFaults] : faults;
    const lines = all.map((fault) => escapeControls(`${draft.pathOf(path)}: ${fault}`));
    if (lines.length > 0) throw new CliFailure(ExitCode.Error, lines.join("\n"));
    if (text !== draft.read(path).bytes.toString("latin1")) draft.set(path, Buffer.from(text, "latin1"));
  }
}
