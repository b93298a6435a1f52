/** Decides where quorate's clients did worse than those of a control. */

export type Subject =
  | "busy watch"
  | "idle watch"
  | "progress"
  /** The client got an event twice, or one from before its watch. */
  | "event order"
  | "lease"
  | "lock"
  /** A waiter neither took its turn nor left the queue, so nobody else could get the lock. */
  | "lock queue"
  | "login";

/** What one client experienced in one run. */
export interface Outcome {
  readonly calls: number;
  /** The error of each failed call. */
  readonly failures: readonly string[];
  /** What the client lost, with the reason. */
  readonly losses: ReadonlyMap<Subject, string>;
  /** A balancer chooses the member for each of its streams, so a fault hits them in one cluster and misses them in another. */
  readonly isBalanced: boolean;
}

/** By client. */
export type Outcomes = ReadonlyMap<string, Outcome>;

/** One disturbance of all clusters at the same time. */
export interface Run {
  readonly ours: Outcomes;
  readonly controls: ReadonlyMap<string, Outcomes>;
}

export interface Difference {
  readonly client: string;
  readonly subject: Subject | "calls";
  readonly control: string;
  readonly detail: string;
  /** It counts if so many runs in a row show it. */
  readonly runsNeeded: number;
}

/** Elections take random times, so equal clusters differ by a few calls, or by a share of many. */
const moreFailuresMin = 3;
const failureRatioMin = 1.25;
/** A busy host causes a difference once, but hardly the same one three times. */
const runsNeeded = 3;
/** A fault hits a balanced stream here and misses it in a control with a chance of 1/3 × 2/3. Seven times in a row: 1 in 37,000. */
const balancedRunsNeeded = 7;

export function differencesIn({ ours, controls }: Run): readonly Difference[] {
  return [...controls].flatMap(([control, outcomes]) =>
    [...ours].flatMap(([client, outcome]) =>
      compare(outcome, outcomes.get(client)!).map((found) => ({ client, control, ...found })),
    ),
  );
}

function compare(ours: Outcome, theirs: Outcome): readonly Omit<Difference, "client" | "control">[] {
  const lost = [...ours.losses]
    .filter(([subject]) => !theirs.losses.has(subject))
    .map(([subject, detail]) => ({
      subject,
      detail,
      runsNeeded: ours.isBalanced ? balancedRunsNeeded : runsNeeded,
    }));
  const [here, there] = [ours.failures.length, theirs.failures.length];
  if (here < there + moreFailuresMin || here <= there * failureRatioMin) return lost;
  const detail = `${here} of ${ours.calls} failed, there ${there}: ${commonest(ours.failures)}`;
  return [{ subject: "calls", detail, runsNeeded }, ...lost];
}

function commonest(texts: readonly string[]): string {
  const count = (text: string): number => texts.filter((other) => other === text).length;
  return texts.reduce((best, text) => (count(text) > count(best) ? text : best));
}

export interface Verdict {
  readonly runs: readonly Run[];
  /** Those that counted, as the last run showed them. */
  readonly differences: readonly Difference[];
}

/** Repeats a run until a difference counts, or none is left that all runs have shown. */
export async function judge(run: (suspects: readonly Difference[]) => Promise<Run>): Promise<Verdict> {
  const runs = [await run([])];
  let suspects = differencesIn(runs[0]!);
  for (;;) {
    const differences = suspects.filter((suspect) => runs.length >= suspect.runsNeeded);
    if (differences.length > 0 || suspects.length === 0) return { runs, differences };
    runs.push(await run(suspects));
    const earlier = new Set(suspects.map(identity));
    suspects = differencesIn(runs.at(-1)!).filter((difference) => earlier.has(identity(difference)));
  }
}

function identity({ client, subject, control }: Difference): string {
  return [client, subject, control].join("\n");
}
