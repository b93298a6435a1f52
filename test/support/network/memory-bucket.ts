/** A bucket in memory, for runs in which a real server would take most of the CPU time. It checks no signature, and has no multipart uploads. */
import { type Handler, type Reply, type S3Proxy, s3Error, startS3Proxy } from "./s3-proxy.js";
import { s3Keys, withoutSharedFiles } from "./s3-servers.js";

const pageKeysMax = 1_000;

export class MemoryBucket implements Disposable {
  readonly url = "s3://bucket";
  objects = new Map<string, Buffer>();
  /** As that of a proxy before the bucket. */
  handler: Handler | undefined;

  private constructor(private readonly server: S3Proxy) {
    server.handler = (request) => {
      server.requests.length = 0;
      const forward = async () =>
        this.serve(request.method, new URL(request.url, server.endpoint), request.body);
      return this.handler?.(request, forward) ?? forward();
    };
  }

  static async start(): Promise<MemoryBucket> {
    return new MemoryBucket(await startS3Proxy(""));
  }

  /** All that a member or a command needs. */
  get env() {
    return {
      ...withoutSharedFiles,
      AWS_PROFILE: "",
      AWS_ENDPOINT_URL_S3: this.server.endpoint,
      AWS_ACCESS_KEY_ID: s3Keys.accessKeyId,
      AWS_SECRET_ACCESS_KEY: s3Keys.secretAccessKey,
    };
  }

  [Symbol.dispose](): void {
    this.server.stop();
  }

  private serve(method: string, { pathname, searchParams }: URL, body: Buffer): Reply {
    const key = decodeURIComponent(pathname.slice("/bucket/".length));
    if (searchParams.has("list-type")) return this.list(searchParams);
    if (method === "GET" && key !== "") {
      const content = this.objects.get(key);
      return content === undefined ? s3Error(404, "NoSuchKey") : { status: 200, body: content };
    }
    if (method === "POST") return s3Error(501, "NotImplemented");
    if (method === "PUT") this.objects.set(key, body);
    if (method === "DELETE") this.objects.delete(key);
    return { status: 200, headers: { etag: '"tag"' }, body: "" };
  }

  private list(query: URLSearchParams): Reply {
    const prefix = query.get("prefix") ?? "";
    const after = query.get("continuation-token") ?? query.get("start-after") ?? "";
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(prefix) && key > after).sort();
    const page = keys.slice(0, pageKeysMax);
    const fields = [
      `<IsTruncated>${keys.length > page.length}</IsTruncated>`,
      `<NextContinuationToken>${page.at(-1) ?? ""}</NextContinuationToken>`,
      ...page.map(
        (key) => `<Contents><Key>${key}</Key><Size>${this.objects.get(key)!.length}</Size></Contents>`,
      ),
    ];
    return { status: 200, body: `<ListBucketResult>${fields.join("")}</ListBucketResult>` };
  }
}
