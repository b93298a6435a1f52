/** What `npm run package` and `npm run release` share: the facts about the sources, and the folder with the results. */
import { execFileSync } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, join, resolve } from "node:path";
import { sha256Of } from "./checksum.mjs";

/** The `version` of a built checkout, and the `help` of its command. */
export function describe(source) {
  const { version } = JSON.parse(readFileSync(join(source, "package.json"), "utf8"));
  const command = [join(source, "dist/bundle/cli/main.cjs"), "help", "--all"];
  return { version, help: execFileSync(process.execPath, command, { env: { QUORATE_ARGV0: "quorate" } }) };
}

/** Returns the folder that `--output` names. Without the flag, it is the build's `own` one, whose earlier results this deletes. */
export function chooseOutput(named, own) {
  if (named !== undefined) return resolve(named);
  rmSync(own, { recursive: true, force: true });
  return own;
}

/**
 * Fills `output` with what `make(work, finished)` puts into `finished`, and with the `SHA256SUMS` of the files that it returns. A run that
 * is interrupted leaves nothing that looks whole. Throws if `output` is not empty: even earlier packages there may be the only copies.
 */
export async function fillOutput(output, make) {
  mkdirSync(output, { recursive: true });
  const [present] = readdirSync(output);
  if (present !== undefined)
    throw new Error(`${output} is not empty: it has ${present}. Give --output a new or an empty folder`);
  const work = mkdtempSync(join(output, "unfinished-"));
  const finished = join(work, "finished");
  mkdirSync(finished);
  try {
    const lines = (await make(work, finished)).sort().map((file) => `${sha256Of(file)}  ${basename(file)}\n`);
    writeFileSync(join(finished, "SHA256SUMS"), lines.join(""));
    for (const name of readdirSync(finished)) {
      renameSync(join(finished, name), join(output, name));
      console.log(join(output, name));
    }
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
