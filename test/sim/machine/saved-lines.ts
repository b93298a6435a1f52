/** Saves a file on the simulated disk as a whole or not at all. It takes the same steps as storage/replace-file.ts. */
import type { Process } from "./process.js";
import { SimulatedFile } from "./simulated-files.js";

/** Returns the name. */
export async function saveLines(
  { machine, sleep }: Process,
  name: string,
  lines: AsyncIterable<Uint8Array>,
): Promise<string> {
  const { disk } = machine;
  // After a crash the disk has another one.
  const { files } = disk;
  const file = new SimulatedFile(0);
  files.names.set(`${name}.part`, file);
  let offset = 0;
  for await (const line of lines) {
    disk.checkSpace();
    file.write(line, offset);
    offset += line.length;
  }
  await sleep(disk.syncUs());
  disk.checkSync();
  file.sync();
  files.names.delete(`${name}.part`);
  files.names.set(name, file);
  await sleep(disk.syncUs());
  files.sync();
  return name;
}
