/** The files of diverged writes (member/store/diverged-writes.ts): `<data-dir>/given-up/<name>.jsonl`. Nothing removes them. */
import { join } from "node:path";
import type { MemberPorts } from "../../member/ports.js";
import { makeSubdirectory } from "../../storage/directory.js";
import { replaceFile } from "../../storage/replace-file.js";

export const givenUpFolder = "given-up";

export function writesSaver(dataDir: string): MemberPorts["saveWrites"] {
  return async (name, lines) => {
    const file = join(givenUpFolder, `${name.replaceAll(/[^\w-]+/g, "-")}.jsonl`);
    await makeSubdirectory(join(dataDir, givenUpFolder));
    await replaceFile(join(dataDir, file), lines);
    return file;
  };
}
