/** A process that does jobs, one after the other. Its program calls `serveJobs`. */
import { type ChildProcess, fork } from "node:child_process";

export class JobWorker<Job extends object, Outcome> {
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
    });
  }

  /** Waits for the job before it, whose caller may have given up. */
  run(job: Job): Promise<Outcome> {
    const outcome = this.#last.then(() => this.#send(job));
    this.#last = outcome.catch(() => undefined);
    return outcome;
  }

  #send(job: Job): Promise<Outcome> {
    return new Promise((resolve, reject) => {
      const ended = (code: number | null): void =>
        reject(new Error(`a worker ended (${code}) in ${JSON.stringify(job).slice(0, 500)}`));
      this.#child.once("exit", ended);
      this.#child.once("message", (outcome: Outcome) => {
        this.#child.off("exit", ended);
        resolve(outcome);
      });
      this.#child.send(job, (error) => error && reject(error));
    });
  }

  stop(): void {
    this.#child.kill();
  }
}

/** Does the jobs that the parent process sends. */
export function serveJobs<Job, Outcome>(run: (job: Job) => Promise<Outcome>): void {
  // The parent process has ended, so nobody needs the result of the current job.
  process.once("disconnect", () => process.exit());
  process.on("message", (job: Job) => void run(job).then((outcome) => process.send?.(outcome)));
}
