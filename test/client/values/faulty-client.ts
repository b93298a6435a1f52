/** A client of a real server whose transactions meet the faults that a test chooses. */
import { QuorateClient } from "../../../src/client/client.js";
import type { ClientMethod } from "../../../src/client/connection/connection.js";
import { GrpcConnection } from "../../../src/client/connection/grpc-connection.js";
import { GrpcCode, QuorateClientError } from "../../../src/client/index.js";
import type { EndpointCallOptions } from "../../../src/client/options.js";
import { connectGrpc } from "../../../src/http2/client/client.js";

/** Gets the function that delivers a transaction to the server, and may call it now, later or never. The client gets no answer. */
export type Fault = (deliver: () => Promise<unknown>) => unknown;

class FaultyConnection extends GrpcConnection {
  constructor(
    endpoint: string,
    private readonly nextFault: () => Fault | undefined,
  ) {
    super({ endpoints: [endpoint] }, connectGrpc);
  }

  override async unary<Request, Response>(
    method: ClientMethod<Request, Response>,
    request: Request,
    options: EndpointCallOptions,
  ): Promise<Response> {
    const fault = method.path === "/etcdserverpb.KV/Txn" ? this.nextFault() : undefined;
    if (fault === undefined) return super.unary(method, request, options);
    await fault(() => super.unary(method, request, {}));
    throw new QuorateClientError(GrpcCode.Unavailable, "the connection broke", true, undefined);
  }
}

/** `nextFault` is asked for each transaction. */
export function faultyClient(endpoint: string, nextFault: () => Fault | undefined): QuorateClient {
  return new QuorateClient(new FaultyConnection(endpoint, nextFault));
}
