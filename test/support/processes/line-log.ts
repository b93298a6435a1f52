import type { Readable } from "node:stream";

/** Number of lines that are kept of one stream. Older lines are dropped. */
const linesKept = 20_000;

interface LineWaiter {
  readonly matches: (line: string) => boolean;
  readonly resolve: (line: string) => void;
  readonly reject: (error: Error) => void;
}

/** Collects the lines that a process writes to a stream. Tests can wait for a line. */
export class LineLog {
  readonly lines: string[] = [];
  readonly #waiters = new Set<LineWaiter>();
  readonly #listeners: ((line: string) => void)[] = [];
  #ended = false;
  #partial = "";

  constructor(stream: Readable) {
    stream.setEncoding("utf8");
    stream.on("data", (text: string) => this.#receive(text));
    stream.once("close", () => this.#end());
  }

  get text(): string {
    return this.lines.join("\n");
  }

  /** The newest lines, for error messages. */
  tail(count: number): string {
    return this.lines.slice(-count).join("\n");
  }

  /** The first matching line, written before or after this call. Rejects if the stream ends without one. */
  waitFor(what: string, matches: (line: string) => boolean): Promise<string> {
    const present = this.lines.find(matches);
    if (present !== undefined) return Promise.resolve(present);
    const missing = (): Error => new Error(`the process ended without ${what}:\n${this.tail(40)}`);
    if (this.#ended) return Promise.reject(missing());
    return new Promise((resolve, reject) => {
      this.#waiters.add({ matches, resolve, reject: () => reject(missing()) });
    });
  }

  /** Calls `listener` with each line from now on. */
  onLine(listener: (line: string) => void): void {
    this.#listeners.push(listener);
  }

  #receive(text: string): void {
    const parts = (this.#partial + text).split("\n");
    this.#partial = parts.pop() ?? "";
    for (const line of parts) this.#append(line);
  }

  #append(line: string): void {
    for (const listener of this.#listeners) listener(line);
    this.lines.push(line);
    if (this.lines.length > linesKept) this.lines.shift();
    for (const waiter of this.#waiters) {
      if (!waiter.matches(line)) continue;
      this.#waiters.delete(waiter);
      waiter.resolve(line);
    }
  }

  #end(): void {
    if (this.#partial !== "") this.#append(this.#partial);
    this.#partial = "";
    this.#ended = true;
    for (const waiter of this.#waiters) waiter.reject(new Error("ended"));
    this.#waiters.clear();
  }
}
