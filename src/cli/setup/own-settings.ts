/** The files with variables that the admin edits. No command passes one on to the hosts before it has read it strictly. */
import { toUtf8 } from "../../base/text/given-text.js";
import { escapeControls } from "../../base/text/printed-text.js";
import { cliError } from "../failure.js";
import type { Draft } from "./draft.js";
import { readEnvFile } from "./env-file.js";
import { folderOf, type Plan } from "./plan.js";

const exportWord = /^export[ \t]+(?=(\w+))/gm;

/**
 * Rewrites what has one meaning, but not for systemd: "export", a byte-order mark, and UTF-16. Compose reads its files by other rules.
 * Returns a sentence for each line that loses a word. Errors: CliFailure for any other fault.
 */
export function cleanOwnSettings(draft: Draft, plan: Plan): readonly string[] {
  if (plan.isCompose) return [];
  const paths = ["members.env", "bucket.env", ...plan.hosts.map((host) => `${folderOf(host)}/settings.env`)];
  return paths.filter((path) => draft.has(path)).flatMap((path) => clean(draft, path));
}

function clean(draft: Draft, path: string): readonly string[] {
  const { name, bytes } = draft.read(path);
  // As Latin-1, every other byte stays what it is.
  const given = toUtf8(bytes).toString("latin1").replaceAll("\r\n", "\n");
  const text = given.replace(exportWord, "");
  const { faults, shellFaults } = readEnvFile(text);
  // admin.env sources that one.
  const all = path === "bucket.env" ? [...faults, ...shellFaults] : faults;
  const sentence = (rest: string): string => escapeControls(`${name}: ${rest}`);
  if (all.length > 0) throw cliError(all.map(sentence).join("\n"));
  draft.set(path, Buffer.from(text, "latin1"));
  return [...given.matchAll(exportWord)].map(([, variable]) =>
    sentence(`${variable} loses the word "export", for which systemd would drop it`),
  );
}
