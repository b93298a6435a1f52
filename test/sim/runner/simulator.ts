/** What the runner needs to know about a simulator, and what it gets back from a run. */

export interface RunOptions {
  readonly seed: number;
  /** Keep every line of the trace, including each message and request. */
  readonly verbose: boolean;
}

export type Overrides<Options> = { readonly [Name in keyof Options]?: Options[Name] | undefined };

export interface Simulator<Options extends RunOptions> {
  /** The program of its workers, below test/sim. It calls `serveRuns`. */
  readonly worker: string;
  /** Of many seeds, one in this many runs twice. Both runs must have the same trace. */
  readonly twiceEvery: number;
  /** The options that `seed` chooses, replaced by those in `overrides`. */
  optionsOf(seed: number, overrides: Overrides<Options>): Options;
  /** The options as text. Everything before a bracket can be passed to the command. */
  describe(options: Options): string;
}

/** The result of a run. It is plain data, so a worker can send it. */
export interface Outcome {
  /** The checks that failed, in their order. Only a run with two sites continues after the first. */
  readonly violations: readonly { readonly check: string; readonly message: string }[];
  /** Hash over everything that happened. Two runs with the same options have the same hash. */
  readonly traceHash: number;
  readonly lines: readonly string[];
  /** How often each coverage point was reached. */
  readonly coverage: ReadonlyMap<string, number>;
  readonly simulatedMs: number;
  readonly events: number;
  /** The number of answered requests, by their kind. */
  readonly answered: Readonly<Record<string, number>>;
}

export function overridden<Options extends object>(options: Options, overrides: Overrides<Options>): Options {
  const given = Object.entries(overrides).filter(([, value]) => value !== undefined);
  return { ...options, ...Object.fromEntries(given) };
}

/** The flags that choose these faults and plant this bug. */
export function faultFlags(faults: readonly string[], bug: string | undefined): string {
  return `--faults ${faults.join() || "none"}${bug === undefined ? "" : ` --bug ${bug}`}`;
}
