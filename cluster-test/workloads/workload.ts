/** What the workloads of a mixed run have in common: clients in loops, records of their operations, and breaches. */
import { setTimeout as delay } from "node:timers/promises";
import { connect, type QuorateClient, QuorateClientError } from "../../src/client/index.js";
import { RecipeError } from "../../src/client/recipes/index.js";
import type { Access } from "../../test/support/clients/access.js";

/** An operation as its client saw it. Times are those of performance.now. */
export interface Timed {
  readonly client: string;
  readonly startedMs: number;
  /** Infinity: there was no answer, so it may still have been applied later. */
  readonly endedMs: number;
}

/** A broken promise. */
export interface Breach {
  readonly what: string;
  /** The operations that show it. */
  readonly operations: readonly Timed[];
}

export interface Workload {
  readonly operations: readonly Timed[];
  /** What came without a request, for the history alone. */
  readonly received?: readonly Timed[];
  /** Resolves when all clients have ended. */
  stop(): Promise<void>;
  /** Call it after `stop`, and again if it rejects. Without a client, it cannot read the last state. */
  check(client: QuorateClient | undefined): Promise<readonly Breach[]>;
}

/** How a call went. A call that certainly had no effect has "failed". */
export type Outcome<Answer> =
  { readonly kind: "done"; readonly answer: Answer } | { readonly kind: "failed" | "unknown" };

export const callMs = 5_000;
/** For reads after the end of a workload. */
export const finalReadMs = 30_000;

/** After this time, all members have recovered from a bout of faults, also on a busy machine. */
export const recoveryMsMax = 240_000;

/** Every client of a mixed run connects here. */
export function connectTo(access: Access, timeoutMs = callMs): QuorateClient {
  return connect({ ...access, timeouts: { callMs: timeoutMs } });
}

export async function outcomeOf<Answer>(call: Promise<Answer>): Promise<Outcome<Answer>> {
  try {
    return { kind: "done", answer: await call };
  } catch (error) {
    if (!(error instanceof QuorateClientError)) throw error;
    return { kind: error.mayHaveBeenApplied ? "unknown" : "failed" };
  }
}

/** Ends the step early if a fault does: a session was lost, or there was no answer in time. */
export async function withoutFaults(step: () => Promise<void>): Promise<void> {
  try {
    await step();
  } catch (error) {
    if (!(error instanceof QuorateClientError || error instanceof RecipeError)) throw error;
  }
}

export interface ClientsOptions<Client> {
  readonly count: number;
  readonly restMs: number;
  /** Opens client `at`. */
  readonly open: (at: number) => Client;
}

/** All clients of this process wait for it between two steps. */
let rest: Promise<void> | undefined;

/** Lets all clients rest, until the result is called. */
export function restClients(): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  rest = promise;
  return resolve;
}

/** Clients that repeat a step until they are stopped. */
export class Clients<Client extends AsyncDisposable> {
  private readonly loops: readonly Promise<void>[];
  private readonly stopping = new AbortController();

  constructor(
    { count, restMs, open }: ClientsOptions<Client>,
    /** `stopped` is for steps that wait for long. */
    step: (client: Client, name: string, stopped: AbortSignal) => Promise<void>,
  ) {
    const { signal } = this.stopping;
    this.loops = Array.from({ length: count }, async (_, at) => {
      await using client = open(at);
      while (!signal.aborted) {
        await step(client, `c${at + 1}`, signal);
        await delay(restMs);
        await rest;
      }
    });
    // `stop` reports the error.
    for (const loop of this.loops) loop.catch(() => undefined);
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    await Promise.all(this.loops);
  }
}

/** Each client uses one member only, so that a member with wrong answers is asked often. */
export function ofOneMember(access: Access, at: number): Access {
  return { ...access, endpoints: [access.endpoints[at % access.endpoints.length]!] };
}

export function textOf(bytes: Uint8Array | undefined): string {
  return bytes === undefined ? "" : Buffer.from(bytes).toString();
}
