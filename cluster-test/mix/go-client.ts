/** Go's clientv3, through the program test/compat/go/kv. */
import { spawnSync } from "node:child_process";
import { Agent } from "node:http";
import { text } from "node:stream/consumers";
import { goProgram } from "../../test/compat/prepare.js";
import { TestProcess } from "../../test/support/child-process.js";
import { jsonLines, openPost, postJson } from "../../test/support/http-post.js";
import { type Access, credentialsOf } from "../access.js";
import { recordedValue } from "../recorded.js";
import type { RecordedAnswer, RecordedEvent, RecordedPair } from "../watch-checker.js";
import type { KvAnswer, KvClient, KvRequest } from "./kv-client.js";
import { callMs, type Outcome } from "./workload.js";

type GoWatchAnswer = Omit<RecordedAnswer, "events" | "fragment"> & {
  readonly events: readonly {
    readonly type: RecordedEvent["kind"];
    readonly pair: RecordedPair;
    readonly previous: RecordedPair | null;
  }[];
};

const stopGraceMs = 1_000;
/** The program ends a call itself. This is for its answer. */
const answerMs = 1_000;

export class GoClients {
  private readonly agent = new Agent({ keepAlive: true });

  private constructor(
    private readonly program: TestProcess,
    private readonly address: string,
  ) {}

  /** Returns undefined if Go is not installed. */
  static async start(): Promise<GoClients | undefined> {
    if (spawnSync("go", ["version"]).status !== 0) return undefined;
    const program = new TestProcess(await goProgram("kv"), []);
    return new GoClients(program, await program.stdout.waitFor("its address", () => true));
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
    const body = JSON.stringify({ ...request, ...reach(access), kind: "watch" });
    const response = await openPost(`http://${this.address}/`, body, { signal });
    // Without a log-in there is no watch.
    if (response.statusCode !== 200) response.destroy();
    else for await (const line of jsonLines(response)) yield answerOf(line as GoWatchAnswer);
  }

  /** Grants a lease and renews it, with a client of its own. Rejects if it is not granted. */
  async holdLease(
    access: Access,
    ttlSeconds: number,
  ): Promise<AsyncDisposable & { readonly lost: AbortSignal }> {
    const body = JSON.stringify({ ...reach(access), kind: "lease", ttlSeconds, timeoutMs: callMs });
    const response = await openPost(`http://${this.address}/`, body);
    if (response.statusCode !== 200) throw new Error(`no lease was granted: ${await text(response)}`);
    const lost = new AbortController();
    response.once("close", () => lost.abort()).resume();
    return { lost: lost.signal, [Symbol.asyncDispose]: async () => void response.destroy() };
  }

  async stop(): Promise<void> {
    this.agent.destroy();
    await this.program.stop(stopGraceMs);
  }

  private async ask(access: Access, request: KvRequest, timeoutMs: number): Promise<Outcome<KvAnswer>> {
    const signal = AbortSignal.timeout(timeoutMs + answerMs);
    const whole = { ...request, ...reach(access), timeoutMs };
    try {
      const { body } = await postJson(`http://${this.address}/`, whole, { signal, agent: this.agent });
      return { kind: "done", answer: body as KvAnswer };
    } catch (error) {
      // A call that failed has an answer that is not JSON.
      if (this.program.running) return { kind: "unknown" };
      throw new Error(`the Go client has ended:\n${this.program.stderr.tail(20)}`, { cause: error });
    }
  }
}

function reach(access: Access): object {
  return { endpoints: access.endpoints, credentials: credentialsOf(access) };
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
