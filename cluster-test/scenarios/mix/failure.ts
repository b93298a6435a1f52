/** What a mixed run throws if it has found a broken promise. */

export interface FoundBreach {
  /** The workload whose history shows it. "members": a member ended by itself, or the members did not recover or agree. */
  readonly checker: string;
  readonly what: string;
  readonly atMs: number;
}

const breachesPrinted = 10;

export class MixFailure extends Error {
  readonly breaches: readonly FoundBreach[];
  /** The bout, counted from 0, in which the first promise was broken. */
  readonly bout: number;

  /** `cause`: the error that ended the run, if one did. */
  constructor(
    title: string,
    {
      breaches,
      boutsBegunMs,
      cause,
    }: {
      readonly breaches: readonly FoundBreach[];
      readonly boutsBegunMs: readonly number[];
      readonly cause: unknown;
    },
  ) {
    const lines = breaches.slice(0, breachesPrinted).map(({ checker, what }) => `${checker}: ${what}`);
    super(`${title}: ${breaches.length} broken promises:\n${lines.join("\n")}`, { cause });
    this.breaches = breaches;
    const firstMs = Math.min(...breaches.map(({ atMs }) => atMs));
    this.bout = Math.max(
      0,
      boutsBegunMs.findLastIndex((begunMs) => begunMs <= firstMs),
    );
  }

  get checkers(): ReadonlySet<string> {
    return new Set(this.breaches.map(({ checker }) => checker));
  }
}
