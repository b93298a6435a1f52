/** Decodes the questions of DNS clients and encodes the answers. The package dns-packet knows the format. */
import { type Answer, decode, encode, type OptAnswer } from "dns-packet";
import { dnsLimits } from "./limits.js";
import { shorten, truncatedBit } from "./shorten.js";

/** Names as in RFC 1035 section 4.1.1 and RFC 6891 section 9. */
export const ResponseCode = {
  NoError: 0,
  FormatError: 1,
  ServerFailure: 2,
  NameError: 3,
  NotImplemented: 4,
  Refused: 5,
  BadVersion: 16,
} as const;
export type ResponseCode = (typeof ResponseCode)[keyof typeof ResponseCode];

export interface Question {
  /** The queried name without its last dot, in the client's letter case. */
  readonly name: string;
  /** "A", "SRV"; "UNKNOWN_n" for a type without a name. */
  readonly type: string;
}

export interface Query {
  /** Header and question, as they came. An answer repeats them. */
  readonly head: Buffer;
  readonly question: Question;
  /** Undefined for a client without EDNS. */
  readonly edns: Pick<OptAnswer, "udpPayloadSize" | "flag_do"> | undefined;
}

export interface Reply {
  readonly code: ResponseCode;
  /** True if the answer is from one of our zones. */
  readonly authoritative: boolean;
  /** True if there may be more answers than these. */
  readonly truncated?: boolean;
  readonly answers: readonly Answer[];
  readonly authorities: readonly Answer[];
  readonly additionals: readonly Answer[];
}

const headerBytes = 12;
const opcodeMask = 0x7800;
const responseBit = 0x8000;
const dnssecOkBit = 0x8000;
/** Bits that an answer repeats: opcode, "recursion desired" and "checking disabled". */
const repeatedBits = opcodeMask | 0x0100 | 0x0010;
const authoritativeBit = 0x0400;

export function emptyReply(code: ResponseCode): Reply {
  return { code, authoritative: false, answers: [], authorities: [], additionals: [] };
}

/**
 * Returns the query; the bytes to answer at once if it is none; or undefined if it gets no answer. Without the last, two
 * servers could answer each other's answers for ever.
 */
export function readQuery(message: Buffer): Query | Buffer | undefined {
  if (message.length < headerBytes) return undefined;
  const flags = message.readUInt16BE(2);
  if ((flags & responseBit) !== 0) return undefined;
  if ((flags & opcodeMask) !== 0) return headerOnly(message, ResponseCode.NotImplemented);
  const [questions, answers, authorities, additionals] = [4, 6, 8, 10].map((at) => message.readUInt16BE(at));
  // The same bounds as in the library of CoreDNS. Two additional records: EDNS and a signature.
  const isQuery = questions === 1 && answers! <= 1 && authorities! <= 1 && additionals! <= 2;
  return (isQuery ? decodeQuery(message) : undefined) ?? headerOnly(message, ResponseCode.FormatError);
}

function decodeQuery(message: Buffer): Query | Buffer | undefined {
  const asked = readName(message);
  if (asked === undefined) return undefined;
  let packet: ReturnType<typeof decode>;
  try {
    packet = decode(message);
  } catch {
    return undefined;
  }
  const { type, class: space } = packet.questions![0]!;
  const [edns, second] = packet.additionals!.filter((record) => record.type === "OPT");
  // RFC 6891 section 6.1.1.
  if (second !== undefined) return undefined;
  const query: Query = {
    head: message.subarray(0, asked.end + 4),
    question: { name: asked.name, type },
    edns,
  };
  if (space !== "IN") return encodeReply(query, emptyReply(ResponseCode.Refused), { overTcp: false });
  if (edns !== undefined && edns.ednsVersion !== 0) {
    return encodeReply(query, emptyReply(ResponseCode.BadVersion), { overTcp: false });
  }
  return query;
}

/**
 * Reads the name of the question and where it ends. It is the first name, so it cannot point to another one. A dot inside a
 * label becomes a backslash, which no name of ours has; dns-packet would return it like the end of a label.
 */
function readName(message: Buffer): { readonly name: string; readonly end: number } | undefined {
  const labels: string[] = [];
  let at = headerBytes;
  for (let length = message[at]; length !== 0; length = message[at]) {
    if (length === undefined || length > 63) return undefined;
    labels.push(message.toString("latin1", at + 1, at + 1 + length).replaceAll(".", "\\"));
    at += 1 + length;
  }
  return { name: labels.join("."), end: at + 1 };
}

/** The code of an answer, without the part that EDNS adds to it. */
export function responseCodeOf(reply: Buffer): number {
  return reply[3]! & 0xf;
}

function headerOnly(message: Buffer, code: ResponseCode): Buffer {
  const header = Buffer.alloc(headerBytes);
  header.writeUInt16BE(message.readUInt16BE(0));
  header.writeUInt16BE(responseBit | (message.readUInt16BE(2) & repeatedBits) | code, 2);
  return header;
}

/** Encodes an answer. If it is too long for the client, it has fewer records, and the client asks again over TCP. */
export function encodeReply(query: Query, reply: Reply, options: { readonly overTcp: boolean }): Buffer {
  const { head, edns } = query;
  const additionals =
    edns === undefined ? reply.additionals : [...reply.additionals, ednsRecord(edns, reply)];
  const flags =
    (head.readUInt16BE(2) & repeatedBits) |
    (reply.authoritative ? authoritativeBit : 0) |
    (reply.truncated ? truncatedBit : 0) |
    (reply.code & 0xf);
  const packet = encode({
    type: "response",
    id: head.readUInt16BE(0),
    flags,
    answers: [...reply.answers],
    authorities: [...reply.authorities],
    additionals: [...additionals],
  });
  // The question goes back byte by byte: clients compare it, and may mix upper and lower case as a protection.
  const message = Buffer.concat([
    packet.subarray(0, headerBytes),
    head.subarray(headerBytes),
    packet.subarray(headerBytes),
  ]);
  message.writeUInt16BE(1, 4);
  const bytesMax = options.overTcp ? dnsLimits.tcpBytesMax : Math.max(udpBytes(edns), dnsLimits.udpBytesMin);
  return message.length <= bytesMax ? message : shorten(message, { bytesMax, hasEdns: edns !== undefined });
}

function ednsRecord(edns: NonNullable<Query["edns"]>, { code }: Reply): Answer {
  return {
    type: "OPT",
    name: ".",
    udpPayloadSize: udpBytes(edns),
    extendedRcode: code >> 4,
    ednsVersion: 0,
    flags: edns.flag_do ? dnssecOkBit : 0,
    flag_do: edns.flag_do,
    options: [],
  };
}

function udpBytes(edns: Query["edns"]): number {
  return edns === undefined ? 0 : Math.min(edns.udpPayloadSize, dnsLimits.udpBytesMax);
}
