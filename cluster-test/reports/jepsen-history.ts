/**
 * Turns the history of a run into one of Jepsen: a request and an answer are two lines, and all lines are in the order of time. An
 * operation without an answer ends as `:info`, and its client goes on as a new process.
 */
import { type HistoryBatch, type HistoryHead, readHistory } from "./history-file.js";
import { type JepsenOperation, jepsenOperation, text } from "./jepsen-operations.js";

export interface JepsenLine {
  readonly workload: string;
  /** Its register or set. */
  readonly key: string | undefined;
  /** With `isAlone`, the line is for a history of this key alone. Otherwise its value has the key, as in Jepsen's `independent`. */
  edn(index: number, isAlone: boolean): string;
}

interface Moment extends JepsenLine {
  readonly atMs: number;
}

/** Fewer are not worth sorting. */
const waitingMin = 20_000;

export async function* jepsenHistory(path: string): AsyncGenerator<JepsenLine> {
  const longestMs = await longestOf(path);
  const processes = new Processes();
  let startedMs = 0;
  const waiting: Moment[] = [];
  let enough = waitingMin;
  for await (const part of readHistory(path)) {
    if (!("operations" in part)) {
      ({ startedMs } = part);
      continue;
    }
    waiting.push(...momentsOf(part, processes, startedMs));
    if (waiting.length < enough) continue;
    waiting.sort((one, other) => one.atMs - other.atMs);
    // No later batch has an earlier operation.
    const settled = waiting.findLastIndex(({ atMs }) => atMs < part.notedMs - longestMs);
    yield* waiting.splice(0, settled + 1);
    enough = 2 * waiting.length + waitingMin;
  }
  yield* waiting.sort((one, other) => one.atMs - other.atMs);
}

/** The longest time from the request of an operation to its batch. */
async function longestOf(path: string): Promise<number> {
  let longestMs = 0;
  for await (const part of readHistory(path))
    if ("operations" in part)
      for (const { startedMs } of part.operations) longestMs = Math.max(longestMs, part.notedMs - startedMs);
  return longestMs;
}

function* momentsOf(
  { workload, prefix, notedMs, operations }: HistoryBatch,
  processes: Processes,
  beganMs: HistoryHead["startedMs"],
): Generator<Moment> {
  for (const operation of operations) {
    const translated = jepsenOperation(workload, operation, prefix);
    if (translated === undefined) continue;
    const { key, f, end, requested, answered } = translated;
    const process = processes.of(`${prefix} ${operation.client}`, end);
    const moment = (atMs: number, type: JepsenOperation["end"] | "invoke", value: string): Moment => ({
      workload,
      key,
      atMs,
      edn: (index, isAlone) => {
        const shown = key === undefined || isAlone ? value : `[${text(key)} ${value}]`;
        const time = Math.round((atMs - beganMs) * 1_000_000);
        return `{:index ${index}, :time ${time}, :type :${type}, :process ${process}, :f :${f}, :value ${shown}}`;
      },
    });
    yield moment(operation.startedMs, "invoke", requested);
    yield moment(Math.min(operation.endedMs, notedMs), end, answered);
  }
}

class Processes {
  private readonly numbers = new Map<string, number>();
  private begun = 0;

  /** The process of the client's next operation. */
  of(client: string, end: JepsenOperation["end"]): number {
    const number = this.numbers.get(client) ?? this.begun++;
    if (end === "info") this.numbers.delete(client);
    else this.numbers.set(client, number);
    return number;
  }
}
