/** Connections of greedy clients. They use Node.js's HTTP/2 client, and discard the answers that they read. */
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from "node:http2";
import type { DescMethod } from "@bufbuild/protobuf";
import { messagePrefix } from "../../../src/http2/grpc/grpc-framing.js";

export interface Burst {
  readonly method: DescMethod;
  readonly token: string;
  readonly connections: number;
  readonly calls: number;
  /** Requests of each call; more than one only on a stream of requests. */
  readonly requests: number;
  readonly reads: boolean;
  readonly next: () => Uint8Array;
}

export class Crowd {
  /** The number of calls that ended with each gRPC status. */
  readonly statuses = new Map<string, number>();
  /** Resolves when all calls have ended, which those that do not read never do. */
  readonly ended: Promise<unknown>;
  private readonly sessions: readonly ClientHttp2Session[];

  constructor(
    url: string,
    private readonly burst: Burst,
  ) {
    // The member may close the connection of a client that holds too much.
    const open = () => connect(url, { maxSessionMemory: 1_024 }).on("error", () => {});
    this.sessions = Array.from({ length: burst.connections }, open);
    this.ended = Promise.all(
      Array.from({ length: burst.calls }, (_, at) => this.call(this.sessions[at % burst.connections]!)),
    );
  }

  close(): void {
    for (const session of this.sessions) session.destroy();
  }

  private call(session: ClientHttp2Session): Promise<void> {
    const { method, token, requests, reads, next } = this.burst;
    const path = `/${method.parent.typeName}/${method.name}`;
    const stream = session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      token,
    });
    const count = ({ "grpc-status": status }: IncomingHttpHeaders): void => {
      if (typeof status === "string") this.statuses.set(status, (this.statuses.get(status) ?? 0) + 1);
    };
    stream
      .on("response", count)
      .on("trailers", count)
      .on("error", () => {});
    const framed = (message: Uint8Array) => Buffer.concat([messagePrefix(message.length, false), message]);
    stream.end(Buffer.concat(Array.from({ length: requests }, () => framed(next()))));
    if (reads) stream.resume();
    return new Promise((resolve) => stream.once("close", resolve));
  }
}
