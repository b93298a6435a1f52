/**
 * Requests to the other members. The Content-Security-Policy of the page names the members that existed when the page was
 * loaded. A worker has the policy that came with its own file. So after a change of the members, a new worker reaches them
 * all, and the page keeps its state.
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
  private isReplaced = false;

  constructor() {
    this.worker.addEventListener("message", ({ data }: MessageEvent<WorkerResponse>) => this.take(data));
    // The file of the worker did not come.
    this.worker.addEventListener("error", () => {
      if (messenger === this) messenger = undefined;
      for (const id of [...this.waiting.keys()]) this.take({ id });
    });
  }

  async fetch(url: string, init: RequestInit, signal: AbortSignal | undefined): Promise<Response> {
    signal?.throwIfAborted();
    const id = this.count++;
    const abort = (): void => {
      this.send({ id });
      this.take({ id });
    };
    signal?.addEventListener("abort", abort);
    try {
      return await new Promise((resolve, reject) => {
        this.waiting.set(id, { resolve, reject });
        this.send({ id, url, init });
      });
    } finally {
      signal?.removeEventListener("abort", abort);
    }
  }

  /** Ends the worker after its last answer. */
  replace(): void {
    this.isReplaced = true;
    if (this.waiting.size === 0) this.worker.terminate();
  }

  private send(order: WorkerRequest): void {
    this.worker.postMessage(order);
  }

  private take({ id, status, text }: WorkerResponse): void {
    const waiting = this.waiting.get(id);
    this.waiting.delete(id);
    if (status === undefined) waiting?.reject(new Error("no answer"));
    else waiting?.resolve(new Response(text, { status }));
    if (this.isReplaced && this.waiting.size === 0) this.worker.terminate();
  }
}

let messenger: Messenger | undefined;
let known = "";

/** Call it with the client URLs of all members before they are asked. */
export function meetMembers(urls: readonly string[]): void {
  const members = urls.toSorted().join(" ");
  if (members === known) return;
  known = members;
  messenger?.replace();
  messenger = undefined;
}

const answerMsMax = 2_000;

/** Adds a timeout to the signal of a request to another member, so that a frozen member does not hold up the page. */
export function withAnswerTimeout(signal: AbortSignal, timeoutMs = answerMsMax): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
}

/** Calls `fetch` with a URL of any member. Pass the signal as `signal`, not in `init`. It resolves when the whole answer is there. */
export function fetchFromMember(url: string, init: RequestInit, signal?: AbortSignal): Promise<Response> {
  messenger ??= new Messenger();
  return messenger.fetch(url, { ...init, credentials: credentialsFor(url) }, signal);
}
