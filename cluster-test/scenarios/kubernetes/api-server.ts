/** A real API server of Kubernetes, which keeps its objects in the members under test. */
import { writeFile } from "node:fs/promises";
import { Agent, type RequestOptions, request } from "node:https";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text as textOf } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { makeAuthority } from "../../../test/support/certificates/certificates.js";
import { responseTo } from "../../../test/support/clients/response-to.js";
import { freePorts } from "../../../test/support/network/ports.js";
import { TestProcess } from "../../../test/support/processes/child-process.js";
import { makeTempDir, type TempDir } from "../../../test/support/temp-dir.js";
import type { KubeObject, KubeWatchEvent } from "./objects.js";

export interface KubeAnswer {
  readonly status: number;
  readonly body: unknown;
}

export interface KubeList<Item> {
  /** The revision of the store that the list shows. */
  readonly version: number;
  readonly items: readonly Item[];
}

interface Page<Item> {
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
  readonly items: readonly Item[];
}

/** The server ends a watch with it, or refuses one. */
interface Refusal {
  readonly code: number;
  readonly message: string;
}

type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

const token = "token-of-the-test";
/** The server traces every request. */
const tracing = {
  apiVersion: "apiserver.config.k8s.io/v1",
  kind: "TracingConfiguration",
  samplingRatePerMillion: 1_000_000,
};
const startMsMax = 180_000;
const startPollMs = 200;
const requestMsMax = 60_000;
const stopMsMax = 10_000;
const retryMs = 200;
const itemsPerPage = 50;

/** Whether a request with this status may succeed later: the server is overloaded, or its store has no leader. */
function isPassing(status: number): boolean {
  return status === 429 || status >= 500;
}

export class KubeApiServer implements AsyncDisposable {
  private readonly agent: Agent;

  private constructor(
    private readonly process: TestProcess,
    private readonly directory: TempDir,
    private readonly port: number,
    private readonly ca: Buffer,
  ) {
    this.agent = new Agent({ keepAlive: true, ca });
  }

  /**
   * Resolves when the server is ready. `args` are further flags of kube-apiserver. With a `collector`, "host:port", it
   * sends its traces there.
   */
  static async start(
    program: string,
    endpoints: readonly string[],
    { args, collector }: { readonly args: readonly string[]; readonly collector?: string },
  ): Promise<KubeApiServer> {
    const directory = await makeTempDir("kubernetes");
    const [port] = await freePorts(1);
    const authority = makeAuthority();
    const { cert, key } = authority.issue("kube-apiserver", "subjectAltName=IP:127.0.0.1");
    authority.close();
    const file = async (name: string, content: Buffer | string): Promise<string> => {
      const path = join(directory.path, name);
      await writeFile(path, content, { mode: 0o600 });
      return path;
    };
    const certFile = await file("server.crt", cert);
    const keyFile = await file("server.key", key);
    const flags = {
      "etcd-servers": endpoints.map((endpoint) => `http://${endpoint}`).join(),
      "bind-address": "127.0.0.1",
      "secure-port": port,
      "tls-cert-file": certFile,
      "tls-private-key-file": keyFile,
      "service-account-issuer": "https://kubernetes.default.svc",
      "service-account-key-file": certFile,
      "service-account-signing-key-file": keyFile,
      "service-cluster-ip-range": "10.0.0.0/24",
      "endpoint-reconciler-type": "none",
      "authorization-mode": "AlwaysAllow",
      "token-auth-file": await file("tokens.csv", `${token},admin,admin,system:masters\n`),
      ...(collector && {
        "tracing-config-file": await file(
          "tracing.json",
          JSON.stringify({ ...tracing, endpoint: collector }),
        ),
      }),
    };
    const all = [...Object.entries(flags).map(([name, value]) => `--${name}=${value}`), ...args];
    const started = new TestProcess(program, all, { cwd: directory.path });
    const server = new KubeApiServer(started, directory, port!, authority.ca);
    try {
      await server.ready();
    } catch (error) {
      await server.stop();
      throw error;
    }
    return server;
  }

  /** Any answer of the server resolves, whatever its status is. */
  async ask(method: Method, path: string, body?: object): Promise<KubeAnswer> {
    const sent = request(this.url(path), this.options(method, requestMsMax));
    sent.once("timeout", () => sent.destroy(new Error(`${method} ${path}: no answer`)));
    const response = await responseTo(sent.end(body && JSON.stringify(body)));
    const isJson = response.headers["content-type"]?.startsWith("application/json") === true;
    const text = await textOf(response);
    return { status: response.statusCode ?? 0, body: isJson ? JSON.parse(text) : text };
  }

  /** As `ask`, but repeats the request while the server answers that it has failed. The request must be safe to repeat. */
  async insist(method: Method, path: string, body?: object): Promise<KubeAnswer> {
    const deadline = Date.now() + requestMsMax;
    while (true) {
      const answer = await this.ask(method, path, body);
      if (!isPassing(answer.status) || Date.now() > deadline) return answer;
      await delay(retryMs);
    }
  }

  /** Creates an object in the collection `path`. One that exists counts as created: an earlier attempt may have succeeded. */
  async create(path: string, object: KubeObject): Promise<void> {
    const { status, body } = await this.insist("POST", path, object);
    if (status !== 201 && status !== 409)
      throw new Error(`${path}/${object.metadata.name} was not created: ${JSON.stringify(body)}`);
  }

  /** All objects of the collection `path`, which are read in pages. */
  async list<Item>(path: string): Promise<KubeList<Item>> {
    const items: Item[] = [];
    let next = "";
    while (true) {
      const { status, body } = await this.insist("GET", `${path}?limit=${itemsPerPage}&continue=${next}`);
      if (status !== 200) throw new Error(`the list of ${path} was refused: ${JSON.stringify(body)}`);
      const page = body as Page<Item>;
      items.push(...page.items);
      next = encodeURIComponent(page.metadata.continue ?? "");
      if (next === "") return { version: Number(page.metadata.resourceVersion), items };
    }
  }

  /**
   * Calls `note` for each event of the collection `path` after `version`, and goes on after the newest one if the server ends the
   * watch. Resolves when `signal` aborts it, or when the server no longer has the events that come next.
   */
  async watch<Item extends KubeObject>(
    path: string,
    version: number,
    note: (event: KubeWatchEvent<Item>) => void,
    signal: AbortSignal,
  ): Promise<"aborted" | "expired"> {
    let newest = version;
    const noteInOrder = (event: KubeWatchEvent<Item>): void => {
      const next = Number(event.object.metadata.resourceVersion);
      if (next <= newest) throw new Error(`${path}: an event of version ${next} came after ${newest}`);
      newest = next;
      note(event);
    };
    while (!signal.aborted) {
      const refusal = await this.watchOnce(`${path}?watch=1&resourceVersion=${newest}`, noteInOrder, signal);
      if (refusal === undefined) continue;
      if (refusal.code === 410) return "expired";
      if (!isPassing(refusal.code)) throw new Error(`the watch of ${path} failed: ${refusal.message}`);
      await delay(retryMs);
    }
    return "aborted";
  }

  /** Writes the file by which other programs reach this server, and returns its path. They may keep files beside it. */
  async writeKubeconfig(): Promise<string> {
    const cluster = { server: this.url(""), "certificate-authority-data": this.ca.toString("base64") };
    const config = {
      apiVersion: "v1",
      kind: "Config",
      clusters: [{ name: "test", cluster }],
      users: [{ name: "test", user: { token } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
      "current-context": "test",
    };
    const path = join(this.directory.path, "kubeconfig");
    await writeFile(path, JSON.stringify(config), { mode: 0o600 });
    return path;
  }

  /** The lines of its log that match. */
  logged(pattern: RegExp): readonly string[] {
    return this.process.stderr.lines.filter((line) => pattern.test(line));
  }

  async stop(): Promise<void> {
    this.agent.destroy();
    await this.process.stop(stopMsMax);
    await this.directory.remove();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  private async watchOnce<Item>(
    path: string,
    note: (event: KubeWatchEvent<Item>) => void,
    signal: AbortSignal,
  ): Promise<Refusal | undefined> {
    const sent = request(this.url(path), { ...this.options("GET", undefined), signal });
    sent.end();
    try {
      const response = await responseTo(sent);
      if (response.statusCode !== 200)
        return { code: response.statusCode ?? 0, message: await textOf(response) };
      for await (const line of createInterface({ input: response })) {
        const event = JSON.parse(line) as KubeWatchEvent<Item> | { type: "ERROR"; object: Refusal };
        if (event.type === "ERROR") return event.object;
        note(event);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    return undefined;
  }

  private url(path: string): string {
    return `https://127.0.0.1:${this.port}${path}`;
  }

  private options(method: Method, timeout: number | undefined): RequestOptions {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const headers = { authorization: `Bearer ${token}`, "content-type": type };
    return { method, headers, agent: this.agent, timeout };
  }

  private async ready(): Promise<void> {
    const deadline = Date.now() + startMsMax;
    while (true) {
      // It refuses connections until it listens.
      const answer = await this.ask("GET", "/readyz").catch(() => undefined);
      if (answer?.status === 200) return;
      if (!this.process.running || Date.now() > deadline)
        throw new Error(`kube-apiserver is not ready:\n${this.process.stderr.tail(20)}`);
      await delay(startPollMs);
    }
  }
}
