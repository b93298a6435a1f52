/** A proxy on loopback before an S3 server. It records the requests, and lets a test answer them in the server's place. */
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { KeyPair } from "../certificates/certificates.js";

export interface SeenRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: http.IncomingHttpHeaders;
}

export interface Reply {
  readonly status: number;
  readonly headers?: http.OutgoingHttpHeaders;
  readonly body: Buffer | string;
  /** The connection ends after so many bytes of the body. */
  readonly cutAfter?: number;
}

/** `forward` sends the request, with the handler's changes, to the server. */
export type Handler = (
  request: SeenRequest & { readonly body: Buffer },
  forward: () => Promise<Reply>,
) => Reply | "reset" | Promise<Reply | "reset">;

export interface S3Proxy {
  readonly endpoint: string;
  readonly requests: SeenRequest[];
  /** Undefined: everything is forwarded. */
  handler: Handler | undefined;
  stop(): void;
}

export function s3Error(status: number, code: string, message = code): Reply {
  return { status, body: `<Error><Code>${code}</Code><Message>${message}</Message></Error>` };
}

export async function startS3Proxy(target: string, tls?: KeyPair): Promise<S3Proxy> {
  async function serve(incoming: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const { method = "", url = "", headers } = incoming;
    const body = await buffer(incoming);
    proxy.requests.push({ method, url, headers: { ...headers } });
    const forward = async (): Promise<Reply> => {
      // The Host header is signed, so it stays.
      const outgoing = http.request(target, { method, path: url, headers }).on("error", () => {});
      const [answer] = (await once(outgoing.end(body), "response")) as [http.IncomingMessage];
      return { status: answer.statusCode!, headers: answer.headers, body: await buffer(answer) };
    };
    const reply = await (proxy.handler?.({ method, url, headers, body }, forward) ?? forward());
    if (reply === "reset") return void response.destroy();
    response.writeHead(reply.status, reply.headers);
    if (reply.cutAfter === undefined || reply.cutAfter >= reply.body.length)
      return void response.end(reply.body);
    response.flushHeaders();
    response.write(Buffer.from(reply.body).subarray(0, reply.cutAfter), () => response.socket?.end());
  }
  const listener: http.RequestListener = (incoming, response) =>
    void serve(incoming, response).catch(() => response.destroy());
  const server = tls === undefined ? http.createServer(listener) : https.createServer(tls, listener);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const proxy: S3Proxy = {
    endpoint: `${tls === undefined ? "http" : "https"}://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests: [],
    handler: undefined,
    stop: () => server.close().closeAllConnections(),
  };
  return proxy;
}
