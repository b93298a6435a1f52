/** A process that does jobs, one after the other. Its program calls `serveJobs`. */
import { type ChildProcess, fork } from "node:child_process";
import { inspect } from "node:util";
import type { Outcome } from "./simulator.js";

export interface RunJob<Options> {
  readonly options: Options;
  /** Run the seed twice and compare the traces. */
  readonly twice: boolean;
}

type Reply<Result> = { readonly result: Result } | { readonly error: unknown };

export class JobWorker<Job extends object, Result> {
  readonly #child: ChildProcess;
  #last: Promise<unknown> = Promise.resolve();

  /**
   * `path`: of a bundle (bundle.ts). `isBrief`: the worker gets less than a minute of work. V8's optimizing compiler would then
   * cost more CPU time than it saves, because the work is spread over the whole product.
   */
  constructor(path: string, { isBrief }: { readonly isBrief: boolean }) {
    // More space for young objects makes collections rare. Most objects are garbage when the next event starts.
    this.#child = fork(path, {
      execArgv: ["--max-semi-space-size=32", ...(isBrief ? ["--no-opt"] : [])],
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      // Options have sets, which JSON would lose.
      serialization: "advanced",
    });
  }

  /** Waits for the job before it, whose caller may have given up. */
  run(job: Job): Promise<Result> {
    const result = this.#last.then(() => this.#send(job));
    this.#last = result.catch(() => undefined);
    return result;
  }

  #send(job: Job): Promise<Result> {
    return new Promise((resolve, reject) => {
      const fail = (cause: unknown): void =>
        reject(new Error(`${inspect(cause)}\nin ${inspect(job, { maxStringLength: 100 })}`));
      const ended = (code: number | null): void => fail(`a worker ended (${code})`);
      this.#child.once("exit", ended);
      this.#child.once("message", (reply: Reply<Result>) => {
        this.#child.off("exit", ended);
        if ("error" in reply) fail(reply.error);
        else resolve(reply.result);
      });
      this.#child.send(job, (error) => error && reject(error));
    });
  }

  stop(): void {
    this.#child.kill();
  }
}

/** Does the jobs that the parent process sends. */
export function serveJobs<Job>(run: (job: Job) => Promise<unknown>): void {
  // The parent process has ended, so nobody needs the result of the current job.
  process.once("disconnect", () => process.exit());
  process.on("message", (job: Job) => {
    run(job).then(
      (result) => process.send?.({ result }),
      (error: unknown) => process.send?.({ error }),
    );
  });
}

export function serveRuns<Options>(simulate: (options: Options) => Promise<Outcome>): void {
  serveJobs(async ({ options, twice }: RunJob<Options>): Promise<Outcome> => {
    const outcome = await simulate(options);
    if (!twice || (await simulate(options)).traceHash === outcome.traceHash) return outcome;
    const violation = { check: "determinism", message: "determinism: two runs of this seed differ" };
    return { ...outcome, violations: [violation, ...outcome.violations] };
  });
}
