/**
 * Requests to the other members. The Content-Security-Policy of the page names the members that existed when the page was
 * loaded. A worker has the policy that came with its own file. So a new worker reaches the members that were added since, and the
 * page keeps its state.
 */
import type { WorkerRequest, WorkerResponse } from "./other-members-worker.js";
import { credentialsFor } from "./settings.js";

interface PendingRequest {
  readonly resolve: (response: Response) => void;
  readonly reject: (error: Error) => void;
}

class Messenger {
  private readonly worker = new Worker("worker.js", { type: "module" });
  private readonly waiting = new Map<number, PendingRequest>();
  private count = 0;

  constructor() {
    this.worker.addEventListener("message", ({ data }: MessageEvent<WorkerResponse>) => this.take(data));
    // The file of the worker did not come.
    this.worker.addEventListener("error", () => {
      for (const [endpoint, messenger] of messengers) if (messenger === this) messengers.delete(endpoint);
      for (const id of [...this.waiting.keys()]) this.take({ id });
    });
  }

  async fetch(url: string, init: RequestInit, signal: AbortSignal): Promise<Response> {
    signal.throwIfAborted();
    const id = this.count++;
    const abort = (): void => {
      this.send({ id });
      this.take({ id });
    };
    signal.addEventListener("abort", abort);
    try {
      return await new Promise((resolve, reject) => {
        this.waiting.set(id, { resolve, reject });
        this.send({ id, url, init });
      });
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }

  private send(order: WorkerRequest): void {
    this.worker.postMessage(order);
  }

  private take({ id, status, text }: WorkerResponse): void {
    const waiting = this.waiting.get(id);
    this.waiting.delete(id);
    if (status === undefined) waiting?.reject(new Error("no answer"));
    else waiting?.resolve(new Response(text, { status }));
  }
}

/** The worker of each client URL. */
const messengers = new Map<string, Messenger>();

/** Starts one worker for those of these client URLs that have none. */
export function meetMembers(endpoints: readonly string[]): void {
  const unknown = endpoints.filter((endpoint) => !messengers.has(endpoint));
  if (unknown.length === 0) return;
  const messenger = new Messenger();
  for (const endpoint of unknown) messengers.set(endpoint, messenger);
}

/** The deadline of a short question to each member, so that a frozen one does not hold up the page. */
export const answerMsMax = 2_000;

/** Calls `fetch` at any member; an empty `endpoint` is the serving one. The answer of another one comes only when it is whole. */
export function fetchFromMember(
  endpoint: string,
  path: string,
  init: RequestInit,
  signal: AbortSignal,
): Promise<Response> {
  if (endpoint === "") return fetch(path, { ...init, signal });
  meetMembers([endpoint]);
  return messengers
    .get(endpoint)!
    .fetch(endpoint + path, { ...init, credentials: credentialsFor(endpoint) }, signal);
}
