/** One of the two programs, as a single member. Answers come in a form in which those of both can be equal. */
import type { GrpcChannel } from "../../../src/http2/client/client.js";
import { RpcStatus } from "../../../src/http2/rpc.js";
import { openChannel } from "../../../test/support/clients/open-channel.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import { isAtLeast, type ServerBinary } from "../../../test/support/processes/server-binary.js";
import { type Drawn, password } from "./draw.js";
import { decodeResponse, encodeRequest, type Fields, type Method } from "./methods.js";

/** Small, so that requests meet the limits. Nothing here outlives the process, so nothing is synced. */
const flags = ["--max-txn-ops=6", "--max-request-bytes=600", "--bcrypt-cost=4"];
const extraArgs = [...flags, "--strict-reconfig-check=false", "--unsafe-no-fsync"];

export type Answer = Fields | string;

export class Program implements AsyncDisposable {
  private readonly tokens = new Map<string, string>();
  /** Users who could not log in. Our members answer wrong passwords more and more slowly. */
  private readonly refused = new Map<string, RpcStatus>();
  /** By its first peer URL. */
  private members = new Map<string, bigint>();

  private constructor(
    private readonly cluster: ProcessCluster,
    private readonly channel: GrpcChannel,
  ) {}

  static async start(binary: ServerBinary, learnersMax: number): Promise<Program> {
    const own = binary.ours ? ["--quota-auto-disarm=false"] : [];
    // etcd 3.5 has no such flag: it takes one.
    const learners = isAtLeast(binary.version, 3, 6) ? [`--max-learners=${learnersMax}`] : [];
    const cluster = await ProcessCluster.start(binary, {
      count: 1,
      extraArgs: [...extraArgs, ...learners, ...own],
    });
    return new Program(cluster, await openChannel(cluster.endpoint(0)));
  }

  async ask({ method, fields, user }: Drawn): Promise<Answer> {
    try {
      const token = user === undefined ? undefined : await this.tokenOf(user);
      const ID = typeof fields.ID === "string" ? (this.members.get(fields.ID) ?? 5n) : fields.ID;
      const response = await this.call(method, ID === undefined ? fields : { ...fields, ID }, token);
      if (Array.isArray(response.members)) this.meet(response.members);
      if (method.startsWith("Auth/")) this.refused.clear();
      return this.comparable(response) as Fields;
    } catch (error) {
      if (!(error instanceof RpcStatus)) throw error;
      if (error.message.includes("invalid auth token")) this.tokens.clear();
      return `${error.code} ${error.message}`;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.channel.close();
    await this.cluster.destroy();
  }

  private async call(method: Method, fields: Fields, token: string | undefined): Promise<Fields> {
    const metadata = token === undefined ? {} : { token };
    const options = { timeoutMs: 20_000, metadata };
    const bytes = await this.channel.unary(`/etcdserverpb.${method}`, encodeRequest(method, fields), options);
    return decodeResponse(method, bytes);
  }

  private async tokenOf(name: string): Promise<string> {
    const known = this.tokens.get(name);
    if (known !== undefined) return known;
    const refusal = this.refused.get(name);
    if (refusal !== undefined) throw refusal;
    try {
      const { token } = await this.call("Auth/Authenticate", { name, password }, undefined);
      this.tokens.set(name, token as string);
      return token as string;
    } catch (error) {
      if (error instanceof RpcStatus) this.refused.set(name, error);
      throw error;
    }
  }

  private meet(members: readonly Fields[]): void {
    this.members = new Map(members.map(({ ID, peerURLs }) => [(peerURLs as string[])[0]!, ID as bigint]));
  }

  /** Without what must differ: ids and URLs of members, terms, and the time that a lease has left. */
  private comparable(value: unknown): unknown {
    if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
    if (Array.isArray(value)) return value.map((item) => this.comparable(item));
    if (typeof value === "string") return value.startsWith("http") && this.isOwn(value) ? "own" : value;
    if (typeof value !== "object" || value === null) return value;
    const fields = Object.entries(value).filter(([name]) => !differing.has(name));
    return Object.fromEntries(fields.map(([name, field]) => [name, inOrder(name, this.comparable(field))]));
  }

  private isOwn(url: string): boolean {
    const { clientPort, peerPort } = this.cluster.members[0]!.plan;
    return url.endsWith(`:${clientPort}`) || url.endsWith(`:${peerPort}`);
  }
}

/** The ids of members give their order, and chance that of the keys of a lease in etcd. */
function inOrder(name: string, field: unknown): unknown {
  if (name === "keys") return (field as string[]).toSorted();
  if (name !== "members") return field;
  return (field as Fields[]).toSorted((a, b) => (String(a.peerURLs) < String(b.peerURLs) ? -1 : 1));
}

const differing: ReadonlySet<string> = new Set(["clusterId", "memberId", "raftTerm", "ID", "TTL", "token"]);
