import { useState } from "preact/hooks";
import { exportText } from "../../../src/base/exchange/export-text.js";
import {
  type ExchangedPair,
  FormatError,
  jsonFormat,
  type Reading,
} from "../../../src/base/exchange/format.js";
import { readingTexts } from "../../../src/base/exchange/readings.js";
import { tableFormat } from "../../../src/base/exchange/rows.js";
import { countText } from "../../../src/base/text/quantities.js";
import { joinBytes, prefixEnd } from "../api/bytes.js";
import { range } from "../api/store.js";
import { download } from "../download.js";
import { keysText } from "../numbers.js";
import { Dialog, Question } from "../parts/dialog.js";
import { pairsOfFile } from "./import-file.js";
import { type ImportPlan, planImport, writePlan } from "./import-plan.js";

const pageKeys = 1_000;
const formats = { jsonl: jsonFormat, csv: tableFormat(",") } as const;

interface ExchangeProps {
  readonly prefix: Uint8Array;
  readonly readOnly: boolean;
  readonly onImported: () => void;
}

/** Saves all keys with a prefix as a file, and writes those of a file. */
export function Exchange({ prefix, readOnly, onImported }: ExchangeProps) {
  const [progress, setProgress] = useState("");
  const [plan, setPlan] = useState<ImportPlan>();
  const [ambiguous, setAmbiguous] = useState<{ readonly file: File; readonly error: FormatError }>();
  const run = async (work: () => Promise<string>): Promise<void> => {
    try {
      setProgress(await work());
    } catch (error) {
      setProgress((error as Error).message);
    }
  };
  const exportAs = (kind: keyof typeof formats) => run(() => saveKeys(prefix, kind, setProgress));
  const readFile = (file: File, reading?: Reading) =>
    run(async () => {
      setAmbiguous(undefined);
      try {
        setPlan(await planImport(await pairsOfFile(file, reading)));
      } catch (error) {
        if (!(error instanceof FormatError) || error.choices.length === 0) throw error;
        setAmbiguous({ file, error });
      }
      return "";
    });
  const write = (confirmed: ImportPlan) =>
    run(async () => {
      await writePlan(confirmed, setProgress).finally(onImported);
      return `Wrote ${keysText(confirmed.writes.length)}`;
    });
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
        {!readOnly && <FileField onFile={readFile} />}
      </div>
      <output>{progress}</output>
      {ambiguous && (
        <ReadingQuestion
          error={ambiguous.error}
          onChoice={(reading) => readFile(ambiguous.file, reading)}
          onClose={() => setAmbiguous(undefined)}
        />
      )}
      {plan && <WriteQuestion plan={plan} run={() => write(plan)} onClose={() => setPlan(undefined)} />}
    </details>
  );
}

function FileField({ onFile }: { readonly onFile: (file: File) => void }) {
  return (
    <label>
      Import a file{" "}
      <input
        type="file"
        accept=".jsonl,.ndjson,.csv,.tsv,.gz"
        onChange={({ currentTarget }) => {
          const [file] = currentTarget.files ?? [];
          if (file !== undefined) onFile(file);
          // The same file can be chosen again.
          currentTarget.value = "";
        }}
      />
    </label>
  );
}

interface ReadingQuestionProps {
  readonly error: FormatError;
  readonly onChoice: (reading: Reading) => void;
  readonly onClose: () => void;
}

function ReadingQuestion({ error, onChoice, onClose }: ReadingQuestionProps) {
  return (
    <Dialog title="How are the keys and values meant?" onClose={onClose}>
      <p>{error.message}.</p>
      <div class="row">
        <button type="button" autofocus onClick={onClose}>
          Cancel
        </button>
        {error.choices.map((reading) => (
          <button key={reading} type="button" onClick={() => onChoice(reading)}>
            They are {readingTexts[reading]}
          </button>
        ))}
      </div>
    </Dialog>
  );
}

interface WriteQuestionProps {
  readonly plan: ImportPlan;
  readonly run: () => Promise<void>;
  readonly onClose: () => void;
}

function WriteQuestion({ plan: { writes, counts }, run, onClose }: WriteQuestionProps) {
  const action = `Write ${keysText(writes.length)}`;
  return (
    <Question
      title={`${action}?`}
      action={action}
      isHarmless={counts.change === 0}
      run={run}
      onClose={onClose}
    >
      {writes.length > 0 && (
        <p>
          {counts.change === 0
            ? "None of them exists yet."
            : `${countText(counts.change)} of them ${counts.change === 1 ? "exists" : "exist"}. Old values are replaced, and stay in the history until the next compaction.`}
        </p>
      )}
      {counts.equal > 0 && <p>The cluster already has {keysText(counts.equal)} with the same value.</p>}
      {counts.hadLease > 0 && <p>The import leaves out {keysText(counts.hadLease)} that had a lease.</p>}
      {counts.hasLease > 0 && (
        <p>The import leaves out {keysText(counts.hasLease)} with a lease in the cluster.</p>
      )}
    </Question>
  );
}

/** Returns what to tell the user. All pages are of one revision. Errors: GatewayError. */
async function saveKeys(
  prefix: Uint8Array,
  kind: keyof typeof formats,
  onProgress: (text: string) => void,
): Promise<string> {
  let count = 0;
  async function* pages(): AsyncGenerator<readonly ExchangedPair[]> {
    let from = prefix;
    let revision: string | undefined;
    for (let more = true; more;) {
      const page = await range(from, {
        end: prefixEnd(prefix),
        limit: pageKeys,
        ...(revision === undefined ? {} : { revision }),
      });
      revision ??= page.revision;
      yield page.pairs.map((pair) => ({ ...pair, lease: BigInt(pair.lease) }));
      const last = page.pairs.at(-1);
      more = page.more && last !== undefined;
      if (last !== undefined) from = joinBytes(last.key, Uint8Array.of(0));
      count += page.pairs.length;
      onProgress(keysText(count));
    }
  }
  const parts: string[] = [];
  for await (const part of exportText(formats[kind], prefix, pages())) parts.push(part);
  download(`keys.${kind}`, new Blob(parts, { type: "application/octet-stream" }));
  return `Saved ${keysText(count)}`;
}
