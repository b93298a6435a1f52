/** Reads the whole input of an import, selects and renames its keys, and checks that it may be a reason to delete. */
import { open } from "node:fs/promises";
import { bytesToLatin1, latin1ToBytes } from "../../base/bytes.js";
import type { Reading } from "../../base/exchange/format.js";
import { ExchangeReader, errorAt, type ReadPair } from "../../base/exchange/reader.js";
import { fileErrorText } from "../../base/file-error.js";
import { quoteBytes } from "../../base/go/format.js";
import { SortedPairs } from "../../client/changes/sorted-pairs.js";
import type { Spool } from "../../client/changes/spool.js";
import { CliFailure, cliError, ExitCode } from "../failure.js";
import { gunzipIfCompressed } from "./gzip.js";

const readBytes = 1024 * 1024;

/** Prefixes are latin1. */
export interface Selection {
  /** Imports only the file's keys that begin with this prefix. */
  readonly prefix: string;
  /** The prefix that the keys get in the cluster. */
  readonly destination: string;
  /** How to read the values of a file that is not an export. Undefined: as text, unless that is ambiguous. */
  readonly reading: Reading | undefined;
}

interface Input {
  readonly pairs: SortedPairs;
  /** Number of the file's keys that are not below the prefix. */
  readonly outside: number;
  /** The prefixes of which the file says that it has all keys. */
  readonly exported: readonly string[];
}

export interface Source {
  readonly parts: AsyncIterable<Uint8Array>;
  /** Undefined for a pipe. */
  readonly sizeBytes: number | undefined;
  close(): Promise<void>;
}

/** Errors, also those of `parts`: CliFailure. */
export async function openFile(path: string): Promise<Source> {
  const fail = (action: string, error: unknown): never => {
    throw cliError(`${action} ${path}: ${fileErrorText(error)}`);
  };
  const file = await open(path).catch((error: unknown) => fail("open", error));
  const stats = await file.stat();
  async function* parts(): AsyncGenerator<Uint8Array> {
    try {
      yield* file.createReadStream({ highWaterMark: readBytes, autoClose: false });
    } catch (error) {
      fail("read", error);
    }
  }
  return { parts: parts(), sizeBytes: stats.isFile() ? stats.size : undefined, close: () => file.close() };
}

/** Errors: FormatError, CliFailure. */
export async function readInput(
  parts: AsyncIterable<Uint8Array>,
  { prefix, destination, reading }: Selection,
  { spool, onRead }: { readonly spool: Spool; readonly onRead: (bytes: number) => void },
): Promise<Input> {
  const reader = new ExchangeReader(reading);
  const pairs = new SortedPairs(spool);
  let outside = 0;
  const add = async (read: readonly ReadPair[]): Promise<void> => {
    for (const { key: bytes, value, lease, line } of read) {
      const name = bytesToLatin1(bytes);
      if (name === prefix && destination === "") throw errorAt(line, "without its prefix, the key is empty");
      if (name.startsWith(prefix))
        await pairs.add({ key: destination + name.slice(prefix.length), value, lease, line });
      else outside++;
    }
  };
  async function* counted(): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const part of parts) {
      yield part;
      bytes += part.length;
      onRead(bytes);
    }
  }
  for await (const part of gunzipIfCompressed(counted())) await add(reader.read(part));
  await add(reader.end());
  await pairs.flush();
  // Probably a typing error, or the prefix was meant as the destination.
  if (pairs.count === 0 && outside > 0)
    throw new CliFailure(ExitCode.InvalidInput, `no key of the input begins with ${quoted(prefix)}`);
  return { pairs, outside, exported: reader.exported.map((each) => bytesToLatin1(each)) };
}

/** Errors: CliFailure unless a key below `prefix` that the input lacks is meant to be missing. */
export function checkComplete({ exported, pairs }: Input, prefix: string, isAssumed: boolean): void {
  // The export of a mistyped prefix is complete too, and so is one from after a wrong delete.
  if (pairs.count === 0 && !isAssumed)
    throw new CliFailure(
      ExitCode.InvalidInput,
      "the input has no keys, so --delete would delete all keys of the destination. Check the prefix and the time of the export. If you mean that, add --assume-complete",
    );
  if (exported.length === 0 ? isAssumed : exported.some((each) => prefix.startsWith(each))) return;
  const text =
    exported.length === 0
      ? "--delete needs a complete input, and this one lacks the first and the last line of an export of a prefix. If you know that it has all keys of the prefix, add --assume-complete"
      : `--delete needs all keys of ${quoted(prefix)}, and the input is an export of ${exported.map(quoted).join(", ")}. Name that with --prefix`;
  throw new CliFailure(ExitCode.InvalidInput, text);
}

function quoted(prefix: string): string {
  return quoteBytes(latin1ToBytes(prefix));
}
