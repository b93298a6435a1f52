/** Operations of mixed runs in the words of Jepsen's tests of etcd, as EDN. */
import type { AppendTransaction } from "../checkers/append-checker.js";
import type { RegisterOperation } from "../workloads/registers.js";
import type { Addition, SetRead } from "../workloads/sets.js";
import type { ReceivedAnswer, Write, WrongAnswer } from "../workloads/watches.js";
import type { Timed } from "../workloads/workload.js";

export interface JepsenOperation {
  /** Its register or set. Undefined: a checker needs the whole workload at once. */
  readonly key: string | undefined;
  readonly f: string;
  /** "info": there was no answer. */
  readonly end: "ok" | "fail" | "info";
  /** `:value` of the request and of the answer. */
  readonly requested: string;
  readonly answered: string;
}

/** Undefined: the operation means nothing to Jepsen's checkers. */
type Translate<Operation> = (operation: Operation, prefix: string) => JepsenOperation | undefined;

const appends: Translate<AppendTransaction> = ({ reads, appends: appended, outcome }) => {
  const transaction = (listOf: (list: readonly number[]) => string): string =>
    vector([
      ...Object.entries(reads).map(([key, list]) => `[:r ${text(key)} ${listOf(list)}]`),
      ...Object.entries(appended).map(([key, value]) => `[:append ${text(key)} ${value}]`),
    ]);
  const requested = transaction(() => "nil");
  const answered = outcome === "done" ? transaction((list) => vector(list)) : requested;
  const end = outcome === "done" ? "ok" : outcome === "failed" ? "fail" : "info";
  return { key: undefined, f: "txn", end, requested, answered };
};

/** The values are numbers, and nil for a register that was never written. */
const registers: Translate<RegisterOperation> = ({ action, answer }) => {
  const { key } = action;
  const end = answer === undefined ? "info" : "ok";
  switch (action.kind) {
    case "get":
      return { key, f: "read", end, requested: "nil", answered: answer?.seen ?? "nil" };
    case "put":
      return { key, f: "write", end, requested: action.value, answered: action.value };
    case "swap": {
      const values = `[${action.expected ?? "nil"} ${action.value}]`;
      const isRefused = answer !== undefined && !answer.took;
      return { key, f: "cas", end: isRefused ? "fail" : end, requested: values, answered: values };
    }
    case "delete":
      return { key, f: "write", end, requested: "nil", answered: "nil" };
  }
};

const sets: Translate<Addition | SetRead> = (operation, prefix) => {
  const key = `${prefix}${operation.set}`;
  if (operation.kind === "add") {
    const element = String(operation.element);
    const end = operation.revision === undefined ? "info" : "ok";
    return { key, f: "add", end, requested: element, answered: element };
  }
  // It may be old, which Jepsen's checkers cannot know.
  if (operation.serializable) return undefined;
  return { key, f: "read", end: "ok", requested: "nil", answered: vector(operation.elements) };
};

const watches: Translate<Write | WrongAnswer | ReceivedAnswer> = (operation) => {
  if ("changes" in operation) {
    const changes = vector(operation.changes.map(({ key, value }) => `[${text(key)} ${text(value)}]`));
    const end = operation.revision === undefined ? "info" : "ok";
    return { key: undefined, f: "write", end, requested: changes, answered: changes };
  }
  // A wrong answer is among the received ones too.
  if (!("events" in operation)) return undefined;
  const log = operation.events.map(
    ({ kind, pair }) => `[${text(pair.key)} ${text(kind === "put" ? pair.value : null)}]`,
  );
  const answered = `{:revision ${operation.revision}, :log ${vector(log)}}`;
  return { key: undefined, f: "watch", end: "ok", requested: "nil", answered };
};

const translations: Readonly<Record<string, Translate<never>>> = { appends, registers, sets, watches };

/** Undefined: the operation means nothing to Jepsen's checkers. */
export function jepsenOperation(
  workload: string,
  operation: Timed,
  prefix: string,
): JepsenOperation | undefined {
  return translations[workload]?.(operation as never, prefix);
}

function vector(items: readonly (string | number)[]): string {
  return `[${items.join(" ")}]`;
}

/** Strings of JSON are strings of EDN too. */
export function text(value: string | null): string {
  return value === null ? "nil" : JSON.stringify(value);
}
