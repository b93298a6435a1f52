import { readFileSync } from "node:fs";
import { get } from "node:http";
import { get as getOverTls } from "node:https";
import { text } from "node:stream/consumers";
import type { MemberTlsFiles } from "../certificates/certificates.js";
import { patienceMs } from "../patience.js";
import { responseTo } from "./response-to.js";

export interface HttpAnswer {
  readonly status: number;
  readonly contentType: string | undefined;
  readonly body: string;
}

/** Sends one HTTP/1.1 GET on a new connection. For https, pass `tls`, whose client certificate is then used. */
export async function httpGet(
  url: string,
  timeoutMs = patienceMs,
  tls?: MemberTlsFiles,
): Promise<HttpAnswer> {
  const options = { agent: false, timeout: timeoutMs, ...(tls === undefined ? {} : readClient(tls)) };
  const request = (tls === undefined ? get : getOverTls)(url, options);
  request.once("timeout", () => request.destroy(new Error(`no answer from ${url} in ${timeoutMs} ms`)));
  const response = await responseTo(request);
  return {
    status: response.statusCode ?? 0,
    contentType: response.headers["content-type"],
    body: await text(response),
  };
}

/** The client's certificates in the form that node:https needs. */
export function readClient(tls: MemberTlsFiles): { ca: Buffer; cert: Buffer; key: Buffer } {
  return { ca: readFileSync(tls.ca), cert: readFileSync(tls.client.cert), key: readFileSync(tls.client.key) };
}
