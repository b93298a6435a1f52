/**
 * The connection of a namespace. It translates the keys of each call, and passes the call to the connection of its parent. So the services
 * and recipes above it know nothing of namespaces.
 */
import { onAbort } from "../../base/async/on-abort.js";
import type { KeyPrefix } from "../../base/key-prefix.js";
import type { ClientMethod, Connection, DuplexHandlers, DuplexStream } from "../connection/connection.js";
import { ClosedError, type QuorateClientError } from "../errors.js";
import type { EndpointCallOptions } from "../options.js";
import { translations } from "./translations.js";

export class NamespaceConnection implements Connection {
  private readonly closing = new AbortController();

  constructor(
    private readonly parent: Connection,
    private readonly prefix: KeyPrefix,
  ) {}

  get callMs(): number {
    return this.parent.callMs;
  }

  async unary<Request, Response>(
    method: ClientMethod<Request, Response>,
    request: Request,
    options: EndpointCallOptions,
  ): Promise<Response> {
    const { signal, end } = this.begin(options);
    try {
      const response = await this.parent.unary(method, this.inside(method, request), { ...options, signal });
      return this.outside(method, response);
    } finally {
      end();
    }
  }

  async *serverStream<Request, Response>(
    method: ClientMethod<Request, Response>,
    request: Request,
    options: EndpointCallOptions,
  ): AsyncGenerator<Response, void, undefined> {
    const { signal, end } = this.begin(options);
    try {
      const responses = this.parent.serverStream(method, this.inside(method, request), {
        ...options,
        signal,
      });
      for await (const response of responses) yield this.outside(method, response);
    } finally {
      end();
    }
  }

  async duplex<Request, Response>(
    method: ClientMethod<Request, Response>,
    handlers: DuplexHandlers<Response>,
  ): Promise<DuplexStream<Request>> {
    this.checkOpen();
    let stopListening = (): void => {};
    let hasEnded = false;
    const onEnd = (error: QuorateClientError): void => {
      hasEnded = true;
      stopListening();
      handlers.onEnd(error);
    };
    const onMessage = (response: Response): void => handlers.onMessage(this.outside(method, response));
    const stream = await this.parent.duplex(method, { onMessage, onEnd });
    if (!hasEnded) {
      stopListening = onAbort(this.closing.signal, () => {
        stream.cancel();
        onEnd(new ClosedError());
      });
    }
    const cancel = (): void => {
      stopListening();
      stream.cancel();
    };
    return { ...stream, cancel, send: (request) => stream.send(this.inside(method, request)) };
  }

  async logIn(): Promise<void> {
    this.checkOpen();
    await this.parent.logIn();
  }

  onMove(listener: () => void): () => void {
    return this.parent.onMove(listener);
  }

  openEndpoints(): readonly string[] {
    return this.closing.signal.aborted ? [] : this.parent.openEndpoints();
  }

  /** Ends the calls and streams of this namespace and of those inside it. The parent stays open. */
  async close(): Promise<void> {
    this.closing.abort(new ClosedError());
  }

  private inside<Request>({ path }: ClientMethod<Request, unknown>, request: Request): Request {
    return (translations[path]?.request?.(this.prefix, request) ?? request) as Request;
  }

  private outside<Response>({ path }: ClientMethod<never, Response>, response: Response): Response {
    translations[path]?.response?.(this.prefix, response);
    return response;
  }

  private checkOpen(): void {
    if (this.closing.signal.aborted) throw new ClosedError();
  }

  /** The signal is aborted with the caller's, and by `close`. `AbortSignal.any` would take twice the CPU time for each call. */
  private begin(options: EndpointCallOptions): { readonly signal: AbortSignal; readonly end: () => void } {
    this.checkOpen();
    if (options.signal === undefined) return { signal: this.closing.signal, end: () => {} };
    const either = new AbortController();
    const stops = [options.signal, this.closing.signal].map((one) =>
      onAbort(one, () => either.abort(one.reason)),
    );
    const end = (): void => {
      for (const stop of stops) stop();
    };
    return { signal: either.signal, end };
  }
}
