/** The archive: the program, the manual with all that it links to, the examples, and the unit for systemd. */
import { cpSync, createWriteStream } from "node:fs";
import { dirname, join } from "node:path";
import { manualFiles } from "./archived-manual.mjs";
import { gzip, setModes, tar } from "./tar.mjs";

const root = dirname(import.meta.dirname);

/** `program` is the folder with the program. */
export async function buildArchive(program, release) {
  const name = `quorate-${release.version}-linux-${release.arch}`;
  const folder = join(dirname(program), name);
  cpSync(program, folder, { recursive: true });
  // Debian's package and the image have these at other places, or not at all.
  for (const file of manualFiles()) cpSync(join(root, file), join(folder, file), { dereference: true });
  cpSync(join(root, "packaging/debian/quorate.service"), join(folder, "quorate.service"));
  setModes(folder);
  const file = join(release.output, `${name}.tar.gz`);
  await tar(dirname(folder), name, release, gzip(release), createWriteStream(file));
  return [file];
}
