/**
 * A connection without a network. The test sees the requests, and decides about responses and broken streams.
 */
import { QuorateClient } from "../../src/client/client.js";
import type {
  ClientMethod,
  Connection,
  DuplexHandlers,
  DuplexStream,
} from "../../src/client/connection/connection.js";
import { GrpcCode, isTokenProblem, QuorateClientError } from "../../src/client/errors.js";
import type { Watches } from "../../src/client/watch/watch.js";

export function failure(code: GrpcCode, text = "it broke"): QuorateClientError {
  return new QuorateClientError(code, text, false, undefined);
}

export class FakeStream<Request, Response> {
  readonly sent: Request[] = [];
  isOver = false;
  hasLeftEndpoint = false;
  renewals = 0;

  constructor(
    private readonly handlers: DuplexHandlers<Response>,
    private readonly onSend: (stream: FakeStream<Request, Response>, request: Request) => void,
  ) {}

  answer(response: Response): void {
    if (!this.isOver) this.handlers.onMessage(response);
  }

  break(error = failure(GrpcCode.Unavailable)): void {
    if (this.isOver) return;
    this.isOver = true;
    this.handlers.onEnd(error);
  }

  get asClient(): DuplexStream<Request> {
    return {
      send: (request) => {
        if (this.isOver) return;
        this.sent.push(request);
        this.onSend(this, request);
      },
      cancel: () => {
        this.isOver = true;
      },
      leaveEndpoint: () => {
        this.hasLeftEndpoint = true;
      },
      renewToken: (problem) => {
        if (!isTokenProblem(problem)) return false;
        this.renewals++;
        return true;
      },
    };
  }
}

export class FakeConnection<Request, Response> implements Connection {
  readonly callMs = 1_000;
  readonly streams: FakeStream<Request, Response>[] = [];
  /** While this is set, opening a stream fails with it. */
  refusal: QuorateClientError | undefined;
  readonly movers = new Set<() => void>();

  constructor(
    private readonly onSend: (stream: FakeStream<Request, Response>, request: Request) => void = () => {},
  ) {}

  get latest(): FakeStream<Request, Response> {
    return this.streams.at(-1)!;
  }

  duplex<Req, Res>(_: ClientMethod<Req, Res>, handlers: DuplexHandlers<Res>): Promise<DuplexStream<Req>> {
    if (this.refusal !== undefined) return Promise.reject(this.refusal);
    const stream = new FakeStream<Request, Response>(handlers as never, this.onSend);
    this.streams.push(stream);
    return Promise.resolve(stream.asClient as never);
  }

  async logIn(): Promise<void> {}

  openEndpoints(): readonly string[] {
    return [];
  }

  onMove(listener: () => void): () => void {
    this.movers.add(listener);
    return () => this.movers.delete(listener);
  }

  move(): void {
    for (const mover of this.movers) mover();
  }

  unary(): Promise<never> {
    return Promise.reject(failure(GrpcCode.Unimplemented));
  }

  serverStream(): never {
    throw failure(GrpcCode.Unimplemented);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

export function watchesOn(connection: Connection): Watches {
  return new QuorateClient(connection).watches;
}
