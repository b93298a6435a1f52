/** The worker of other-members.ts. */

/** A request for the worker to send. One without a URL cancels the request with that id. */
export interface WorkerRequest {
  readonly id: number;
  readonly url?: string;
  readonly init?: RequestInit;
}

/** The worker's reply to a request. It has no status if the member did not answer. */
export interface WorkerResponse {
  readonly id: number;
  readonly status?: number;
  readonly text?: string;
}

const running = new Map<number, AbortController>();

async function answerOf({
  id,
  url,
  init,
}: WorkerRequest & { readonly url: string }): Promise<WorkerResponse> {
  const controller = new AbortController();
  running.set(id, controller);
  try {
    const response = await fetch(url, { ...init, signal: controller.signal });
    return { id, status: response.status, text: await response.text() };
  } catch {
    return { id };
  } finally {
    running.delete(id);
  }
}

addEventListener("message", async ({ data }: MessageEvent<WorkerRequest>) => {
  const { id, url } = data;
  if (url === undefined) running.get(id)?.abort();
  else postMessage(await answerOf({ ...data, url }));
});
