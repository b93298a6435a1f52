/** The JSON API, as scripts use it. */
import { Agent, type IncomingMessage } from "node:http";
import { Agent as SecureAgent } from "node:https";
import { text } from "node:stream/consumers";
import { type Access, credentialsOf } from "../../test/support/clients/access.js";
import { openPost } from "../../test/support/clients/http-post.js";
import { callMs, type Outcome } from "../workloads/workload.js";
import type { KvAnswer, KvClient, KvRequest } from "./kv-client.js";

interface JsonRange {
  readonly kvs?: readonly { readonly key: string; readonly value?: string; readonly mod_revision: string }[];
}

interface JsonAnswer extends JsonRange {
  readonly header: { readonly revision: string };
  readonly succeeded?: boolean;
  readonly responses?: readonly { readonly response_range?: JsonRange }[];
}

/** Speaks the JSON API of one member. */
export class JsonKvClient implements KvClient {
  private token: string | undefined;

  private readonly agent: Agent | undefined;

  /** `connections`: a new one for each request, as curl makes them, or kept ones, as a library has them. */
  constructor(
    private readonly access: Access,
    connections: "new" | "kept" = "new",
  ) {
    if (connections === "kept") this.agent = new (access.tls ? SecureAgent : Agent)({ keepAlive: true });
  }

  async ask(request: KvRequest, timeoutMs = callMs): Promise<Outcome<KvAnswer>> {
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      if (this.access.auth !== undefined) this.token ??= await this.logIn(signal);
      const { status, body } = await this.post(`kv/${request.kind}`, jsonRequest(request), signal);
      if (status === 200) return { kind: "done", answer: answerOf(request, body as JsonAnswer) };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ECONNREFUSED") return { kind: "failed" };
      // There was no answer, or none in JSON.
    }
    // It may have expired.
    this.token = undefined;
    return { kind: "unknown" };
  }

  /** Any other request. Resolves with the head of a response with status 200, and rejects otherwise. */
  async open(path: string, body: object, signal: AbortSignal): Promise<IncomingMessage> {
    if (this.access.auth !== undefined) this.token ??= await this.logIn(signal);
    const response = await this.send(path, body, signal);
    if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${await text(response)}`);
    return response;
  }

  /** Resolves when the member has refused a request for an unknown path, which needs no login, disk or peer; or after `callMs`. */
  async ping(): Promise<void> {
    await this.post("ping", {}, AbortSignal.timeout(callMs)).catch(() => undefined);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.agent?.destroy();
  }

  private async logIn(signal: AbortSignal): Promise<string | undefined> {
    const { user, password } = credentialsOf(this.access);
    const { body } = await this.post("auth/authenticate", { name: user, password }, signal);
    return (body as { readonly token?: string }).token;
  }

  private async post(
    path: string,
    body: object,
    signal: AbortSignal,
  ): Promise<{ readonly status: number; readonly body: unknown }> {
    const response = await this.send(path, body, signal);
    return { status: response.statusCode ?? 0, body: JSON.parse(await text(response)) };
  }

  private send(path: string, body: object, signal: AbortSignal): Promise<IncomingMessage> {
    const { caPem, certPem, keyPem } = credentialsOf(this.access);
    const pem = caPem === "" ? undefined : { ca: caPem, cert: certPem, key: keyPem };
    const headers = this.token === undefined ? {} : { authorization: this.token };
    const url = `${pem === undefined ? "http" : "https"}://${this.access.endpoints[0]}/v3/${path}`;
    return openPost(url, JSON.stringify(body), { pem, headers, signal, agent: this.agent });
  }
}

function answerOf(request: KvRequest, body: JsonAnswer): KvAnswer {
  const { header, kvs, succeeded = request.kind !== "txn", responses = [] } = body;
  const read = [{ kvs }, ...responses.map(({ response_range }) => response_range)];
  const pairs = read.flatMap((range) => range?.kvs ?? []);
  return {
    revision: Number(header.revision),
    succeeded,
    pairs: pairs.map(({ key, value = "", mod_revision }) => ({
      key: fromBase64(key),
      value: fromBase64(value),
      modRevision: Number(mod_revision),
    })),
  };
}

function jsonRequest(request: KvRequest): object {
  switch (request.kind) {
    case "range": {
      const { key, prefix, serializable } = request;
      return { key: base64(key), ...(prefix ? { range_end: base64(endOfPrefix(key)) } : {}), serializable };
    }
    case "put":
      return { key: base64(request.key), value: base64(request.value) };
    case "txn": {
      const gets = request.gets.map((key) => ({ request_range: { key: base64(key) } }));
      const puts = Object.entries(request.puts).map(([key, value]) => ({
        request_put: { key: base64(key), value: base64(value) },
      }));
      return {
        compare: Object.entries(request.unchanged).map(([key, revision]) => ({
          key: base64(key),
          target: "MOD",
          result: "EQUAL",
          mod_revision: String(revision),
        })),
        success: [...puts, ...gets],
        failure: gets,
      };
    }
  }
}

/** The keys of the workloads are ASCII, so the last byte can always grow. */
function endOfPrefix(prefix: string): string {
  return prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}

export function base64(plain: string): string {
  return Buffer.from(plain).toString("base64");
}

function fromBase64(encoded: string): string {
  return Buffer.from(encoded, "base64").toString();
}
