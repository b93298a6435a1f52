/** The client library in a simulated process. */
import { QuorateClient } from "../../../../src/client/client.js";
import type { Connection } from "../../../../src/client/connection/connection.js";
import { GrpcConnection } from "../../../../src/client/connection/grpc-connection.js";
import { connectGrpc } from "../../../../src/http2/client/client.js";

export interface MemberClient {
  readonly client: QuorateClient;
  /** For streams without the library's own checks. */
  readonly connection: Connection;
}

/** A client that stays with one member. */
export function connectTo(url: string): MemberClient {
  const connection = new GrpcConnection({ endpoints: [url], learnEndpoints: false }, connectGrpc);
  return { connection, client: new QuorateClient(connection, [url]) };
}
