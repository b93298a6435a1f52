/** The status with which a process that is no member yet refuses its clients. Its details have the reason as a google.rpc.ErrorInfo. */
import { emptyBytes, utf8Bytes, utf8Text } from "../bytes.js";
import { GrpcCode } from "../grpc-code.js";
import { ProtoError, ProtoReader, ProtoWriter, wireBytes } from "../protobuf/protowire.js";

const infoType = "type.googleapis.com/google.rpc.ErrorInfo";
const domain = "start.quorate";

/** `code`: of core/start/reasons.ts. */
export type WaitingReason = Readonly<Record<"code" | "name" | "text" | "advice", string>>;

export function waitingStatus({ code, name, text, advice }: WaitingReason) {
  // Clients of release 0.4 take this message apart.
  const message = `etcdserver: this member serves no data: ${text}. Advice: ${advice}`;
  const pair = (first: string, second: Uint8Array) =>
    new ProtoWriter().bytesField(1, utf8Bytes(first)).bytesField(2, second);
  const info = pair(code, utf8Bytes(domain));
  for (const [key, value] of Object.entries({ name, text, advice }))
    info.bytesField(3, pair(key, utf8Bytes(value)).finish());
  const status = new ProtoWriter().int64Field(1, GrpcCode.Unavailable).bytesField(2, utf8Bytes(message));
  return { message, details: status.bytesField(3, pair(infoType, info.finish()).finish()).finish() };
}

/** Undefined for any other status. */
export function readWaiting(status: {
  message: string;
  details?: Uint8Array | undefined;
}): WaitingReason | undefined {
  for (const detail of fields(status.details, 3)) {
    const [info] = fields(detail, 2);
    if (textIn(detail, 1) !== infoType || textIn(info, 2) !== domain) continue;
    const pairs = fields(info, 3).map((pair) => [textIn(pair, 1), textIn(pair, 2)] as const);
    const { name = "", text = "", advice = "" } = Object.fromEntries(pairs);
    return { code: textIn(info, 1), name, text, advice };
  }
  // Release 0.4 sends no details.
  const [, text, name] =
    /^etcdserver: this member serves no data: ((.+?) waits: .*)/s.exec(status.message) ?? [];
  return text && name ? { code: "", name, text, advice: "It continues by itself after that" } : undefined;
}

function textIn(message: Uint8Array | undefined, field: number): string {
  return utf8Text(fields(message, field)[0] ?? emptyBytes);
}

/** Ends at malformed bytes: the details may be those of any proxy. */
function fields(message: Uint8Array | undefined, field: number): readonly Uint8Array[] {
  const found: Uint8Array[] = [];
  try {
    for (const reader = new ProtoReader(message ?? emptyBytes); reader.more; ) {
      const tag = reader.tag();
      if (tag === field * 8 + wireBytes) found.push(reader.slice());
      else reader.skip(tag);
    }
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
  }
  return found;
}
