import { type Agent, type IncomingMessage, request as plain } from "node:http";
import { request as secure } from "node:https";
import { connect as connectPlain } from "node:net";
import { text } from "node:stream/consumers";
import { connect as connectSecure } from "node:tls";
import type { TlsFiles } from "../certificates/certificates.js";
import { deferred } from "../cleanup.js";
import { readClient } from "./http-get.js";
import { responseTo } from "./response-to.js";

export interface PostOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** Use TLS with this client certificate; undefined for no TLS. */
  readonly tls?: TlsFiles | undefined;
  /** The same, as text. */
  readonly pem?: { readonly ca: string; readonly cert: string; readonly key: string } | undefined;
  /** Keeps connections for later requests. Default: a new connection. */
  readonly agent?: Agent | undefined;
  /** Closes the connection when aborted. */
  readonly signal?: AbortSignal;
}

/** Sends an HTTP/1.1 POST. Resolves with the response's head; the caller must read the body. */
export function openPost(url: string, body: string, options: PostOptions = {}): Promise<IncomingMessage> {
  const { headers, tls, signal, agent = false, pem = tls && readClient(tls) } = options;
  const send = pem === undefined ? plain : secure;
  return responseTo(send(url, { agent, method: "POST", headers, signal, ...pem }).end(body));
}

/** Sends a POST and returns the status and the whole body, which must be JSON. */
export async function postJson(
  url: string,
  body: object | string,
  options: PostOptions = {},
): Promise<{ readonly status: number; readonly body: unknown }> {
  const response = await openPost(url, typeof body === "string" ? body : JSON.stringify(body), options);
  return { status: response.statusCode ?? 0, body: JSON.parse(await text(response)) };
}

/**
 * The chunks in which the body of an HTTP/1.1 response was sent, without empty lines: what a client has that takes each chunk for
 * an answer, as OpenStack's etcd3gw does. Node.js's client does not show them.
 */
export async function* httpChunks(url: string, body: string, tls?: TlsFiles): AsyncGenerator<string> {
  const { hostname: host, port, pathname } = new URL(url);
  const options = { host, port: Number(port) };
  const socket =
    tls === undefined ? connectPlain(options) : connectSecure({ ...options, ...readClient(tls) });
  await using _socket = deferred(() => socket.destroy());
  socket.write(
    `POST ${pathname} HTTP/1.1\r\nHost: ${host}\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
  );
  let received = "";
  let isInBody = false;
  for await (const bytes of socket.setEncoding("latin1")) {
    received += bytes;
    const headEnd = isInBody ? 0 : received.indexOf("\r\n\r\n") + 4;
    if (headEnd === 3) continue;
    received = received.slice(headEnd);
    isInBody = true;
    for (;;) {
      const [size = ""] = /^[0-9a-f]+\r\n/.exec(received) ?? [];
      const end = size.length + Number.parseInt(size, 16);
      if (size === "" || received.length < end + 2) break;
      const chunk = received.slice(size.length, end);
      if (chunk === "") return;
      received = received.slice(end + 2);
      if (chunk !== "\n") yield chunk;
    }
  }
}

/** Parses each line of a streamed response as JSON as soon as it arrives. */
export async function* jsonLines(response: IncomingMessage): AsyncGenerator<unknown> {
  let rest = "";
  response.setEncoding("utf8");
  for await (const piece of response) {
    const lines = (rest + piece).split("\n");
    rest = lines.pop()!;
    for (const line of lines) if (line !== "") yield JSON.parse(line);
  }
  if (rest !== "") throw new Error(`the answer ended inside a line: ${rest}`);
}
