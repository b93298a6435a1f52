/** `npm run cluster-test -- history <file>`: what a run of `mix` has recorded, for people and for the checkers of Jepsen. */
import { appendFile, mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { readHistory } from "./history-file.js";
import { jepsenHistory } from "./jepsen-history.js";

export interface PrintOptions {
  /** As Jepsen prints histories. Otherwise a summary. */
  readonly edn: boolean;
  /** Writes the EDN into files of this directory: one for each register and set, and one for each other workload. */
  readonly into: string | undefined;
}

/** Lines that are gathered before a file is opened. */
const linesAtOnce = 50_000;

export async function printHistory(path: string, { edn, into }: PrintOptions): Promise<void> {
  if (into !== undefined) return splitHistory(path, into);
  // The reader may end first, as `head` does.
  const lines = edn ? wholeHistory(path) : summary(path);
  await pipeline(Readable.from(lines), process.stdout, { end: false }).catch(
    (error: NodeJS.ErrnoException) => {
      if (error.code !== "EPIPE") throw error;
    },
  );
}

async function* wholeHistory(path: string): AsyncGenerator<string> {
  let index = 0;
  for await (const line of jepsenHistory(path)) yield `${line.edn(index++, false)}\n`;
}

async function* summary(path: string): AsyncGenerator<string> {
  const counts = new Map<string, number>();
  let startedMs = 0;
  let endedMs = 0;
  for await (const part of readHistory(path)) {
    if (!("operations" in part)) {
      ({ startedMs } = part);
      yield `${part.title}\n`;
      continue;
    }
    endedMs = part.notedMs;
    counts.set(part.workload, (counts.get(part.workload) ?? 0) + part.operations.length);
  }
  yield `${((endedMs - startedMs) / 60_000).toFixed(1)} minutes\n`;
  for (const [workload, operations] of counts) yield `${workload.padEnd(12)}${operations} operations\n`;
}

async function splitHistory(path: string, directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  if ((await readdir(directory)).length > 0) throw new Error(`${directory} is not empty`);
  const files = new Map<string, { lines: string[]; count: number }>();
  let waiting = 0;
  const flush = async (): Promise<void> => {
    for (const [name, file] of files) {
      if (file.lines.length > 0) await appendFile(join(directory, name), file.lines.join(""));
      file.lines = [];
    }
    waiting = 0;
  };
  for await (const line of jepsenHistory(path)) {
    const name = `${(line.key ?? line.workload).replaceAll("/", "-")}.edn`;
    const file = files.get(name) ?? { lines: [], count: 0 };
    files.set(name, file);
    file.lines.push(`${line.edn(file.count++, true)}\n`);
    if (++waiting === linesAtOnce) await flush();
  }
  await flush();
}
