/** A client with one WebSocket, as a page in a browser has it. */
import { type IncomingMessage, request as plain } from "node:http";
import { request as secure } from "node:https";
import type { Socket } from "node:net";
import { readClient } from "./http-get.js";
import type { PostOptions } from "./http-post.js";

/** The example of RFC 6455, section 1.3. */
const handshake = { key: "dGhlIHNhbXBsZSBub25jZQ==", answer: "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=" };

const opcodes = { text: 0x1, close: 0x8, ping: 0x9, pong: 0xa } as const;
type MessageKind = keyof typeof opcodes;

export interface Message {
  readonly kind: MessageKind;
  readonly text: string;
}

/** For tests that write the bytes of a connection themselves. */
export function upgradeRequest(path: string, key = handshake.key): string {
  const upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13";
  return `GET ${path} HTTP/1.1\r\nHost: a\r\n${upgrade}\r\nSec-WebSocket-Key: ${key}\r\n\r\n`;
}

export function clientFrame(text: string, kind: MessageKind = "text"): Buffer {
  const bytes = Buffer.from(text);
  const { length } = bytes;
  const mask = Buffer.from([1, 2, 3, 4]);
  const lengthBytes = Buffer.alloc(length < 126 ? 1 : length < 65_536 ? 3 : 9);
  lengthBytes[0] = 0x80 | (length < 126 ? length : length < 65_536 ? 126 : 127);
  if (lengthBytes.length > 1)
    lengthBytes.writeUIntBE(length, lengthBytes.length === 3 ? 1 : 3, lengthBytes.length === 3 ? 2 : 6);
  const masked = bytes.map((byte, at) => byte ^ mask[at % 4]!);
  return Buffer.concat([Buffer.from([0x80 | opcodes[kind]]), lengthBytes, mask, masked]);
}

export class TestWebSocket {
  private constructor(
    readonly socket: Socket,
    readonly protocol: string | undefined,
  ) {}

  /** Rejects with the HTTP status if the server does not open a WebSocket. */
  static open(url: string, options: PostOptions = {}): Promise<TestWebSocket> {
    const { headers, tls, pem = tls && readClient(tls) } = options;
    return new Promise((resolve, reject) => {
      const request = (pem === undefined ? plain : secure)(url, {
        agent: false,
        ...pem,
        headers: {
          Connection: "Upgrade",
          Upgrade: "websocket",
          "Sec-WebSocket-Version": "13",
          "Sec-WebSocket-Key": handshake.key,
          ...headers,
        },
      });
      request.once("error", reject);
      request.once("response", ({ statusCode }) => reject(new Error(`HTTP status ${statusCode}`)));
      request.once("upgrade", (response: IncomingMessage, socket: Socket, rest: Buffer) => {
        socket.unshift(rest);
        if (response.headers["sec-websocket-accept"] !== handshake.answer) reject(new Error("wrong answer"));
        else resolve(new TestWebSocket(socket, response.headers["sec-websocket-protocol"]));
      });
      request.end();
    });
  }

  send(text: string, kind: MessageKind = "text"): void {
    this.socket.write(clientFrame(text, kind));
  }

  /** Yields the messages of the server until it closes the connection. A long one comes in several frames. */
  async *messages(): AsyncGenerator<Message> {
    let held = Buffer.alloc(0);
    const parts: Buffer[] = [];
    for await (const chunk of this.socket) {
      held = Buffer.concat([held, chunk as Buffer]);
      for (let end = endOfFrame(held); end !== undefined; end = endOfFrame(held)) {
        const [first] = held;
        const bytes = held.subarray(end.start, end.end);
        held = held.subarray(end.end);
        const control = Object.entries(opcodes).find(
          ([, opcode]) => opcode > opcodes.text && first === (0x80 | opcode),
        );
        if (control !== undefined) {
          yield { kind: control[0] as MessageKind, text: bytes.toString() };
          continue;
        }
        if ((first! & 0x7f) !== (parts.length === 0 ? opcodes.text : 0)) throw new Error(`frame ${first}`);
        parts.push(bytes);
        if (first! >= 0x80) yield { kind: "text", text: Buffer.concat(parts.splice(0)).toString() };
      }
    }
  }
}

function endOfFrame(bytes: Buffer): { readonly start: number; readonly end: number } | undefined {
  if (bytes.length < 10 && bytes.length < 2 + (bytes[1] ?? 0)) return undefined;
  const short = bytes[1]!;
  const start = short < 126 ? 2 : short === 126 ? 4 : 10;
  const length = short < 126 ? short : short === 126 ? bytes.readUInt16BE(2) : bytes.readUIntBE(4, 6);
  return start + length <= bytes.length ? { start, end: start + length } : undefined;
}
