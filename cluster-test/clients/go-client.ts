/** Go's clientv3, through the program test/interop/go/kv. */
import { spawnSync } from "node:child_process";
import { text } from "node:stream/consumers";
import type { Access } from "../../test/support/clients/access.js";
import { jsonLines } from "../../test/support/clients/http-post.js";
import { goProgram } from "../../test/support/tools/interop-clients.js";
import { recordedValue } from "../checkers/recorded.js";
import type { RecordedAnswer, RecordedEvent, RecordedPair } from "../checkers/watch-checker.js";
import { callMs, type Outcome } from "../workloads/workload.js";
import { ClientProgram } from "./client-program.js";
import type { KvAnswer, KvClient, KvRequest } from "./kv-client.js";

type GoWatchAnswer = Omit<RecordedAnswer, "events" | "fragment"> & {
  readonly events: readonly {
    readonly type: RecordedEvent["kind"];
    readonly pair: RecordedPair;
    readonly previous: RecordedPair | null;
  }[];
};

/** The program ends a call itself. This is for its answer. */
const answerMs = 1_000;

export class GoClients {
  private constructor(private readonly program: ClientProgram) {}

  /** Returns undefined if Go is not installed. */
  static async start(): Promise<GoClients | undefined> {
    if (spawnSync("go", ["version"]).status !== 0) return undefined;
    return new GoClients(await ClientProgram.start(await goProgram("kv"), []));
  }

  open(access: Access): KvClient {
    return {
      ask: (request, timeoutMs = callMs) => this.ask(access, request, timeoutMs),
      [Symbol.asyncDispose]: async () => {},
    };
  }

  /** Yields the answers to a watch until it ends. Rejects when `signal` is aborted. */
  async *watch(
    access: Access,
    request: {
      readonly key: string;
      readonly rangeEnd: string;
      readonly startRevision: number;
    },
    signal: AbortSignal,
  ): AsyncGenerator<RecordedAnswer, void, undefined> {
    const response = await this.program.send(access, { ...request, kind: "watch" }, signal);
    // Without a login there is no watch.
    if (response.statusCode !== 200) response.destroy();
    else for await (const line of jsonLines(response)) yield answerOf(line as GoWatchAnswer);
  }

  /** Grants a lease and renews it, with a client of its own. Rejects if it is not granted. */
  async holdLease(
    access: Access,
    ttlSeconds: number,
  ): Promise<AsyncDisposable & { readonly lost: AbortSignal }> {
    const response = await this.program.send(access, { kind: "lease", ttlSeconds, timeoutMs: callMs });
    if (response.statusCode !== 200) throw new Error(`no lease was granted: ${await text(response)}`);
    const lost = new AbortController();
    response.once("close", () => lost.abort()).resume();
    return { lost: lost.signal, [Symbol.asyncDispose]: async () => void response.destroy() };
  }

  stop(): Promise<void> {
    return this.program.stop();
  }

  private async ask(access: Access, request: KvRequest, timeoutMs: number): Promise<Outcome<KvAnswer>> {
    const signal = AbortSignal.timeout(timeoutMs + answerMs);
    try {
      const response = await this.program.send(access, { ...request, timeoutMs }, signal);
      return { kind: "done", answer: JSON.parse(await text(response)) as KvAnswer };
    } catch {
      // A call that failed has an answer that is not JSON.
      this.program.requireRunning();
      return { kind: "unknown" };
    }
  }
}

function answerOf({ events, ...answer }: GoWatchAnswer): RecordedAnswer {
  return {
    ...answer,
    // Go's client puts them together.
    fragment: false,
    events: events.map(({ type, pair, previous }) => ({
      kind: type,
      pair: shortened(pair),
      previous: previous === null ? undefined : shortened(previous),
    })),
  };
}

function shortened(pair: RecordedPair): RecordedPair {
  return { ...pair, value: recordedValue(Buffer.from(pair.value)) };
}
