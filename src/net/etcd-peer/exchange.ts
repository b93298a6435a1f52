/** HTTP/1.1 requests to the peer ports of other members. */
import type { ClientRequest, IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { Readable } from "node:stream";
import { limits } from "../../base/limits.js";
import { setTimeout } from "../../base/timers.js";

interface RequestHead {
  readonly method: "GET" | "POST";
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
}

interface ConnectionUse {
  /** The request fails if its connection neither opens nor moves a byte for so long, ms. */
  readonly silentMsMax: number;
  /** False: the connection is closed after the answer. True: another request may follow on it. */
  readonly isShared: boolean;
}

/** Begins a request to a peer URL, with TLS for https. The caller writes the body and ends it. */
export type OpenRequest = (url: string, head: RequestHead, use: ConnectionUse) => ClientRequest;

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Sends a request with a short body and reads the whole answer. Rejects if that takes longer than `timeoutMs`. */
export async function exchange(
  open: OpenRequest,
  url: string,
  request: RequestHead & { readonly body: Uint8Array; readonly timeoutMs: number },
): Promise<Answer> {
  const { method, path, body, timeoutMs } = request;
  const headers = { ...request.headers, "Content-Length": String(body.length) };
  const sent = open(url, { method, path, headers }, { silentMsMax: timeoutMs, isShared: true });
  const late = setTimeout(() => sent.destroy(new Error(`no answer from ${url}${path}`)), timeoutMs);
  try {
    sent.end(body);
    const response = await answerTo(sent);
    const content = await readWhole(response, limits.peerFrameBytesMax);
    return { status: response.statusCode ?? 0, headers: response.headers, body: content };
  } finally {
    clearTimeout(late);
  }
}

/** Resolves when the head of the answer is there. Rejects with the error of the connection. */
export function answerTo(request: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    let answer: IncomingMessage | undefined;
    request.once("response", (response) => {
      answer = response;
      response.on("error", () => {});
      resolve(response);
    });
    // Stays, because a request can fail after its answer.
    request.on("error", reject);
    request.once("timeout", () => {
      const silence = new Error("the peer is silent");
      // To node:http, an answer without a length that breaks off is complete.
      answer?.destroy(silence);
      request.destroy(silence);
    });
  });
}

/** Rejects if the stream breaks or has more bytes. */
export async function readWhole(stream: Readable, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new Error(`more than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
