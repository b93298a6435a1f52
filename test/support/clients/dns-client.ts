/** Sends DNS messages to a server on loopback, and waits for the answers. */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { connect } from "node:net";
import { type Answer, type DecodedPacket, decode, encode, RECURSION_DESIRED, streamDecode } from "dns-packet";
import { patienceMs } from "../patience.js";

export interface Asked {
  readonly name: string;
  readonly type: string;
}

export interface AskOptions {
  /** Absent: no EDNS. */
  readonly ednsBytes?: number;
}

export function questionBytes({ name, type }: Asked, id: number, { ednsBytes }: AskOptions = {}): Buffer {
  const edns = {
    type: "OPT",
    name: ".",
    udpPayloadSize: ednsBytes,
    flags: 0,
    options: [],
  } as unknown as Answer;
  return encode({
    type: "query",
    id,
    flags: RECURSION_DESIRED,
    questions: [{ name, type: type as "A" }],
    additionals: ednsBytes === undefined ? [] : [edns],
  });
}

export class DnsClient implements AsyncDisposable {
  private readonly waiting = new Map<number, (answer: Buffer) => void>();
  private nextId = 1;

  private constructor(
    private readonly socket: Socket,
    private readonly port: number,
  ) {
    socket.on("message", (message) => this.waiting.get(message.readUInt16BE(0))?.(message));
  }

  static async to(port: number): Promise<DnsClient> {
    const socket = createSocket("udp4");
    socket.connect(port, "127.0.0.1");
    await once(socket, "connect");
    return new DnsClient(socket, port);
  }

  async ask(asked: Asked, options?: AskOptions): Promise<DecodedPacket> {
    const id = this.nextId++ % 65_536;
    return decode(await this.exchange(questionBytes(asked, id, options)));
  }

  /** Sends any bytes. The answer has the same first two bytes. */
  exchange(message: Buffer): Promise<Buffer> {
    const id = message.readUInt16BE(0);
    return new Promise((resolve, reject) => {
      const timer = setTimeout(
        () => reject(new Error(`no answer to ${message.toString("hex")}`)),
        patienceMs,
      );
      this.waiting.set(id, (answer) => {
        clearTimeout(timer);
        this.waiting.delete(id);
        resolve(answer);
      });
      this.socket.send(message);
    });
  }

  /** Sends questions over one TCP connection, without waiting between them. */
  async askOverTcp(questions: readonly Asked[]): Promise<readonly DecodedPacket[]> {
    const socket = connect(this.port, "127.0.0.1");
    socket.setTimeout(patienceMs, () => socket.destroy(new Error("no answer over TCP")));
    for (const [id, asked] of questions.entries()) {
      const message = questionBytes(asked, id);
      socket.write(Buffer.of(message.length >> 8, message.length & 0xff));
      socket.write(message);
    }
    const answers: DecodedPacket[] = [];
    let received: Buffer = Buffer.alloc(0);
    for await (const bytes of socket) {
      received = Buffer.concat([received, bytes as Buffer]);
      while (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0)) {
        answers.push(streamDecode(received) as DecodedPacket);
        received = received.subarray(2 + received.readUInt16BE(0));
      }
      if (answers.length === questions.length) break;
    }
    socket.destroy();
    return answers;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.socket.close();
    await once(this.socket, "close");
  }
}
