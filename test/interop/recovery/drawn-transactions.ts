/** Draws transactions that name revisions around a gap. They never write what they compare or read, so each can be sent twice. */
import { pick } from "../../../cluster-test/scenarios/effects/draw.js";
import { complete, type Fields } from "../../../cluster-test/scenarios/effects/methods.js";
import type { Random } from "../../../src/base/prng.js";

/** The revisions between `last` and `next` are skipped. */
export interface Gap {
  readonly last: bigint;
  readonly next: bigint;
}

/** The keys that a test writes before the gap and after it, in this order. */
export const keysBefore = ["in/both", "in/before", "in/before", "in/last"];
export const keysAfter = ["in/after", "in/both"];

/** Before the gap, at both of its ends, inside and after it, in ascending order. */
export function revisionsAround({ last, next }: Gap): readonly bigint[] {
  const near = (end: bigint) => [-2n, -1n, 0n, 1n, 2n].map((distance) => end + distance);
  return [...near(last), (last + next) / 2n, ...near(next)];
}

const spans = [
  ...[...new Set([...keysBefore, ...keysAfter, "in/missing"])].map((key) => ({ key: Buffer.from(key) })),
  { key: Buffer.from("in/"), rangeEnd: Buffer.from("in0") },
];
const targets = [
  [1, "createRevision"],
  [2, "modRevision"],
] as const;
const depthMax = 2;

export interface DrawnTransaction {
  readonly fields: Fields;
  readonly readsInGap: boolean;
}

/** Each branch puts a key of its own below "out/", so the store shows which branches have run. */
export function drawTransaction(random: Random, gap: Gap): DrawnTransaction {
  let readsInGap = false;
  const some = (max: number, draw: (at: number) => Fields): Fields[] =>
    Array.from({ length: random.below(max + 1) }, (_, at) => draw(at));
  const operation = (kind: string, fields: Fields): Fields => ({
    request: { $case: `request${kind}`, value: complete(`${kind}Request`, fields) },
  });
  const compare = (): Fields => {
    const [target, $case] = pick(random, targets);
    const targetUnion = { $case, value: pick(random, revisionsAround(gap)) };
    return complete("Compare", { ...pick(random, spans), result: random.below(4), target, targetUnion });
  };
  const read = (): Fields => {
    const revision = pick(random, revisionsAround(gap));
    readsInGap ||= revision > gap.last && revision < gap.next;
    return operation("Range", { ...pick(random, spans), revision });
  };
  const branch = (path: string, depth: number): Fields[] => {
    const operations = some(depth === 0 ? 2 : 1, (at) =>
      depth < depthMax && random.below(2) === 0 ? operation("Txn", txn(`${path}${at}`, depth + 1)) : read(),
    );
    const put = operation("Put", { key: Buffer.from(path) });
    return operations.toSpliced(random.below(operations.length + 1), 0, put);
  };
  const txn = (path: string, depth: number): Fields => ({
    compare: [compare(), ...some(1, compare)],
    success: branch(`${path}/then`, depth),
    failure: branch(`${path}/else`, depth),
  });
  return { fields: txn("out", 0), readsInGap };
}
