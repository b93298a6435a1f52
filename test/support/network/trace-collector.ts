/** A collector of OpenTelemetry (OTLP over gRPC) that keeps the spans of the programs under test. */
import { ProtoReader, wireBytes } from "../../../src/base/protobuf/protowire.js";
import type { UnaryMethod } from "../../../src/http2/rpc.js";
import { startServer } from "./grpc-server.js";

const path = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

export interface SeenSpan {
  readonly name: string;
  /** Ids are in hexadecimal digits. */
  readonly trace: string;
  readonly id: string;
  /** Empty for the first span of a trace. */
  readonly parent: string;
  /** Empty after a success. */
  readonly error: string;
}

export class TraceCollector {
  readonly spans: SeenSpan[] = [];
  /** How the next requests end, which are not taken. */
  readonly refusals: (() => Uint8Array)[] = [];

  private constructor(private readonly server: Awaited<ReturnType<typeof startServer>>) {}

  static async start(): Promise<TraceCollector> {
    const take: UnaryMethod<Uint8Array, Uint8Array> = {
      kind: "unary",
      path,
      decode: (bytes) => Uint8Array.from(bytes),
      encode: (bytes) => bytes,
      handle: (bytes) => {
        const refuse = collector.refusals.shift();
        if (refuse !== undefined) return refuse();
        collector.spans.push(...spansIn(bytes));
        return new Uint8Array();
      },
    };
    const collector: TraceCollector = new TraceCollector(await startServer({ methods: [take] }));
    return collector;
  }

  get port(): number {
    return this.server.port;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** The parts of a span. */
  below({ trace, id }: SeenSpan): readonly SeenSpan[] {
    return this.spans.filter((span) => span.trace === trace && span.parent === id);
  }

  close(): Promise<void> {
    return this.server.close();
  }
}

/** ExportTraceServiceRequest → ResourceSpans (1) → ScopeSpans (2) → Span (2). */
function spansIn(request: Uint8Array): readonly SeenSpan[] {
  return fieldsOf(request, 1)
    .flatMap((resource) => fieldsOf(resource, 2))
    .flatMap((scope) => fieldsOf(scope, 2))
    .map((bytes) => {
      const hex = (field: number): string => Buffer.from(fieldsOf(bytes, field)[0] ?? []).toString("hex");
      return {
        name: Buffer.from(fieldsOf(bytes, 5)[0]!).toString(),
        trace: hex(1),
        id: hex(2),
        parent: hex(4),
        error: fieldsOf(bytes, 15)
          .flatMap((status) => fieldsOf(status, 2))
          .join(),
      };
    });
}

function fieldsOf(message: Uint8Array, wanted: number): readonly Uint8Array[] {
  const reader = new ProtoReader(message);
  const found: Uint8Array[] = [];
  while (reader.more) {
    const tag = reader.tag();
    if (tag === wanted * 8 + wireBytes) found.push(reader.slice());
    else reader.skip(tag);
  }
  return found;
}
