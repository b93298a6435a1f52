/** Runs the bystanders in a process of their own, so that the load generator's event loop and garbage collector cannot delay them. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { InOrder } from "../../../src/base/async/in-order.js";
import { repositoryRoot } from "../../../test/support/processes/server-binary.js";
import type { Bystanders } from "./bystanders.js";

const loader = join(repositoryRoot, "node_modules/vite-node/dist/cli.mjs");
const program = join(repositoryRoot, "cluster-test/scenarios/overload/bystander-main.ts");

export class BystanderProcess implements AsyncDisposable {
  // JSON would turn NaN, the percentile of no samples, into null, which is below each bound.
  private readonly child = fork(loader, ["-c", "vitest.config.ts", program], {
    cwd: repositoryRoot,
    execArgv: [],
    serialization: "advanced",
  });
  private readonly exited = once(this.child, "exit");
  private readonly isLoaded = this.answer();
  private readonly calls = new InOrder();

  /** Rejects if the process has exited. */
  call<Method extends keyof Bystanders>(
    method: Method,
    ...args: Parameters<Bystanders[Method]>
  ): Promise<ReturnType<Bystanders[Method]>> {
    return this.calls.run(async () => {
      await this.isLoaded;
      // If it cannot be sent, the answer reports the exit.
      this.child.send([method, ...args], () => {});
      return (await this.answer()).result as ReturnType<Bystanders[Method]>;
    });
  }

  get pid(): number {
    return this.child.pid!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isLoaded.catch(() => undefined);
    this.child.kill("SIGKILL");
    await this.exited;
  }

  private async answer(): Promise<{ readonly result?: unknown }> {
    const failed = this.exited.then(([code, signal]): never => {
      throw new Error(`the process of the bystanders has exited (${signal ?? code})`);
    });
    const [message] = await Promise.race([once(this.child, "message"), failed]);
    return message;
  }
}
