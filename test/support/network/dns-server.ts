/** A DNS server on loopback that knows SRV records only (RFC 1035 and 2782). */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import type { AddressInfo } from "node:net";

interface SrvTarget {
  readonly host: string;
  readonly port: number;
}

const headerBytes = 12;
const srvType = 33;
const internetClass = 1;
const nameError = 3;
/** A pointer to the name in the question, which follows the header. */
const askedName = 0xc000 | headerBytes;

export class DnsServer {
  /** All names that were asked for. */
  readonly asked: string[] = [];

  private constructor(
    private readonly records: Readonly<Record<string, readonly SrvTarget[]>>,
    private readonly socket: Socket,
  ) {
    socket.on("message", (query, from) => socket.send(this.answer(query), from.port, from.address));
  }

  static async start(records: Readonly<Record<string, readonly SrvTarget[]>>): Promise<DnsServer> {
    const socket = createSocket("udp4");
    socket.bind(0, "127.0.0.1");
    await once(socket, "listening");
    return new DnsServer(records, socket);
  }

  /** "127.0.0.1:port" */
  get address(): string {
    const { address, port } = this.socket.address() as AddressInfo;
    return `${address}:${port}`;
  }

  close(): void {
    this.socket.close();
  }

  private answer(query: Buffer): Buffer {
    const labels: string[] = [];
    let at = headerBytes;
    for (let length = query[at]!; length > 0; length = query[at]!) {
      labels.push(query.toString("latin1", at + 1, at + 1 + length));
      at += 1 + length;
    }
    const name = labels.join(".").toLowerCase();
    this.asked.push(name);
    const type = query.readUInt16BE(at + 1);
    const targets = type === srvType ? (this.records[name] ?? []) : [];
    const header = Buffer.alloc(headerBytes);
    query.copy(header, 0, 0, 2);
    // An answer, with recursion available.
    header.writeUInt16BE(0x8180 | (targets.length === 0 ? nameError : 0), 2);
    header.writeUInt16BE(1, 4);
    header.writeUInt16BE(targets.length, 6);
    return Buffer.concat([header, query.subarray(headerBytes, at + 5), ...targets.map(srvRecord)]);
  }
}

function srvRecord({ host, port }: SrvTarget): Buffer {
  const name = Buffer.concat([
    ...host.split(".").map((label) => Buffer.from([label.length, ...Buffer.from(label, "latin1")])),
    Buffer.of(0),
  ]);
  const fixed = Buffer.alloc(18);
  fixed.writeUInt16BE(askedName, 0);
  fixed.writeUInt16BE(srvType, 2);
  fixed.writeUInt16BE(internetClass, 4);
  // Time to live, priority and weight stay 0.
  fixed.writeUInt16BE(6 + name.length, 10);
  fixed.writeUInt16BE(port, 16);
  return Buffer.concat([fixed, name]);
}
