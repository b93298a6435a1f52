import { useState } from "preact/hooks";
import { beginLine, type ExchangedPair, endLine, toLine } from "../../../src/base/exchange/format.js";
import { damagedGzipText, isGzip } from "../../../src/base/exchange/other-formats.js";
import { readPairs } from "../../../src/base/exchange/reader.js";
import { headerRow, toRow } from "../../../src/base/exchange/rows.js";
import { joined, prefixEnd, toBase64 } from "../api/bytes.js";
import { call } from "../api/gateway.js";
import { range } from "../api/store.js";
import { download } from "../download.js";
import { countText, keysText } from "../numbers.js";
import { Question } from "../parts/dialog.js";

const pageKeys = 1_000;
/** A transaction may have 128 operations, and a request 1.5 MB. */
const batchPairs = 100;
const batchBytes = 1_000_000;

export interface ExchangeProps {
  readonly prefix: Uint8Array;
  readonly readOnly: boolean;
  readonly onImported: () => void;
}

/** What a file would write. */
interface Import {
  readonly pairs: readonly ExchangedPair[];
  /** Number of its keys that exist now. */
  readonly existing: number;
  /** Number of its keys that are left out, because they had a lease: a copy would stay for ever. */
  readonly leased: number;
}

/** Saves all keys with a prefix as a file, and writes those of a file. */
export function Exchange({ prefix, readOnly, onImported }: ExchangeProps) {
  const [progress, setProgress] = useState("");
  const [asked, setAsked] = useState<Import>();
  const run = async (work: () => Promise<string>): Promise<void> => {
    try {
      setProgress(await work());
    } catch (error) {
      setProgress((error as Error).message);
    }
  };
  const exportAs = (kind: "jsonl" | "csv") =>
    run(async () => {
      const lines = await linesOf(prefix, kind === "csv" ? toRow : toLine, setProgress);
      const all = kind === "csv" ? [headerRow, ...lines] : [beginLine(prefix), ...lines, endLine];
      const text = `${all.join("\n")}\n`;
      download(`keys.${kind}`, new Blob([text], { type: "application/octet-stream" }));
      return `Saved ${keysText(lines.length)}`;
    });
  const readFile = (file: File) =>
    run(async () => {
      const all = readPairs(await contentOf(file));
      const pairs = all.filter(({ lease }) => lease === 0n);
      setAsked({ pairs, existing: await countExisting(pairs), leased: all.length - pairs.length });
      return "";
    });
  const write = async (pairs: readonly ExchangedPair[]): Promise<void> => {
    await writePairs(pairs, setProgress);
    setProgress(`Wrote ${keysText(pairs.length)}`);
    onImported();
  };
  return (
    <details>
      <summary>Export and import</summary>
      <div class="row">
        <button type="button" onClick={() => exportAs("jsonl")}>
          Export these keys
        </button>
        <button type="button" onClick={() => exportAs("csv")}>
          For a spreadsheet
        </button>
        {!readOnly && (
          <label>
            Import a file{" "}
            <input
              type="file"
              accept=".jsonl,.ndjson,.csv,.tsv,.gz"
              onChange={({ currentTarget }) => {
                const [file] = currentTarget.files ?? [];
                if (file !== undefined) void readFile(file);
                // The same file can be chosen again.
                currentTarget.value = "";
              }}
            />
          </label>
        )}
      </div>
      <output>{progress}</output>
      {asked && (
        <Question
          title={`Write ${keysText(asked.pairs.length)}?`}
          action={`Write ${keysText(asked.pairs.length)}`}
          isHarmless={asked.existing === 0}
          run={() => write(asked.pairs)}
          onClose={() => setAsked(undefined)}
        >
          <p>
            {asked.existing === 0
              ? "None of them exists yet."
              : `${countText(asked.existing)} of them ${asked.existing === 1 ? "exists" : "exist"}. Old values are replaced, and stay in the history until the next compaction.`}
          </p>
          {asked.leased > 0 && <p>The import leaves out {keysText(asked.leased)} that had a lease.</p>}
        </Question>
      )}
    </details>
  );
}

async function contentOf(file: File): Promise<Uint8Array> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  if (!isGzip(bytes)) return bytes;
  try {
    const plain = file.stream().pipeThrough(new DecompressionStream("gzip"));
    return new Uint8Array(await new Response(plain).arrayBuffer());
  } catch {
    throw new Error(`${damagedGzipText}, or joins several files, which a browser cannot read`);
  }
}

/** A line for each key. All pages are of one revision. */
async function linesOf(
  prefix: Uint8Array,
  lineOf: (pair: ExchangedPair) => string,
  onProgress: (text: string) => void,
): Promise<readonly string[]> {
  const lines: string[] = [];
  let from = prefix;
  let revision: string | undefined;
  for (let more = true; more; ) {
    const page = await range(from, {
      end: prefixEnd(prefix),
      limit: pageKeys,
      ...(revision === undefined ? {} : { revision }),
    });
    revision ??= page.revision;
    for (const pair of page.pairs) lines.push(lineOf({ ...pair, lease: BigInt(pair.lease) }));
    const last = page.pairs.at(-1);
    more = page.more && last !== undefined;
    if (last !== undefined) from = joined(last.key, Uint8Array.of(0));
    onProgress(keysText(lines.length));
  }
  return lines;
}

async function countExisting(pairs: readonly ExchangedPair[]): Promise<number> {
  let count = 0;
  for (let from = 0; from < pairs.length; from += batchPairs) {
    const success = pairs
      .slice(from, from + batchPairs)
      .map(({ key }) => ({ requestRange: { key: toBase64(key), count_only: true } }));
    const { responses = [] } = await call<{
      responses?: readonly { readonly response_range?: { readonly count?: string } }[];
    }>("kv/txn", { success });
    for (const { response_range } of responses) count += Number(response_range?.count ?? 0);
  }
  return count;
}

async function writePairs(
  pairs: readonly ExchangedPair[],
  onProgress: (text: string) => void,
): Promise<void> {
  let batch: object[] = [];
  let bytes = 0;
  const send = async (): Promise<void> => {
    if (batch.length > 0) await call("kv/txn", { success: batch });
    batch = [];
    bytes = 0;
  };
  for (const [at, { key, value }] of pairs.entries()) {
    const size = key.length + value.length;
    if (batch.length === batchPairs || bytes + size > batchBytes) {
      await send();
      onProgress(`${countText(at)} of ${keysText(pairs.length)}`);
    }
    batch.push({ requestPut: { key: toBase64(key), value: toBase64(value) } });
    bytes += size;
  }
  await send();
}
