/** Gives each host in this process a host name of its own. A registrar asks the operating system for it. */
import { AsyncLocalStorage } from "node:async_hooks";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";

export class HostNames implements Disposable {
  private readonly current = new AsyncLocalStorage<string>();
  private readonly original = os.hostname;

  constructor() {
    replaceHostname(() => this.current.getStore() ?? this.original());
  }

  /** The name also holds for all that `work` starts. */
  on<Result>(name: string, work: () => Result): Result {
    return this.current.run(name, work);
  }

  [Symbol.dispose](): void {
    replaceHostname(this.original);
  }
}

function replaceHostname(hostname: () => string): void {
  os.hostname = hostname;
  syncBuiltinESMExports();
}
