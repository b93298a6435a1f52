/** Reads the beginning of a store that the primary sends. */

import type { History } from "../../core/timelines/timelines.js";
import type { StandbyTakeHead, StandbyTakeResponse, StoreRecord } from "../../gen/quorate.js";

export type TakeResponses = AsyncIterable<StandbyTakeResponse>;

export async function headOf(
  answers: TakeResponses,
): Promise<{ readonly head: StandbyTakeHead; readonly rest: TakeResponses }> {
  const iterator = answers[Symbol.asyncIterator]();
  const first = await iterator.next();
  const head = first.done === true ? undefined : first.value.head;
  if (head === undefined) throw new Error("the primary has sent no store");
  return { head, rest: { [Symbol.asyncIterator]: () => iterator } };
}

export function historyIn({ histories, revision }: StandbyTakeHead): History {
  return { timelines: histories, revision: Number(revision) };
}

/** Reads ahead to the end of the records. `all` repeats what was read, and continues. */
export async function recordsOf(
  answers: TakeResponses,
): Promise<{ readonly records: StoreRecord[]; readonly all: TakeResponses }> {
  const iterator = answers[Symbol.asyncIterator]();
  const recordsIn = (answer: IteratorResult<StandbyTakeResponse>): StoreRecord[] =>
    answer.done === true ? [] : answer.value.records;
  const ahead = [await iterator.next()];
  while (recordsIn(ahead.at(-1)!).length > 0) ahead.push(await iterator.next());
  const all: AsyncIterator<StandbyTakeResponse> = {
    next: async () => ahead.shift() ?? iterator.next(),
    return: async () => iterator.return?.() ?? { done: true, value: undefined },
  };
  return { records: ahead.flatMap(recordsIn), all: { [Symbol.asyncIterator]: () => all } };
}
