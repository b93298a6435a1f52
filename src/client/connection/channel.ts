/** The connections of a client, one per endpoint, and the choice of the endpoint to use. */

import { onAbort } from "../../base/async/on-abort.js";
import { setInterval, setTimeout } from "../../base/timers.js";
import type { GrpcChannelSettings } from "../../http2/client/client.js";
import { ClosedError, GrpcCode, TlsError, type TlsProblem, unsentError } from "../errors.js";
import { clientLimits } from "../limits.js";
import type { ConnectOptions } from "../options.js";
import { parseEndpoint } from "./endpoint.js";
import { type DatedFailure, type Dial, EndpointChannel } from "./endpoint-channel.js";
import { TlsSettings } from "./tls-settings.js";

/** grpc-go does not ping more often, and etcd servers answer more than one ping in 5 s with GOAWAY. */
const keepaliveMsMin = 10_000;

/**
 * The channels of a client.
 *
 * A call uses the current endpoint while it is connected. Otherwise the client connects to all endpoints,
 * each a short time after the previous one (as RFC 8305 does for addresses). The first that connects becomes
 * the current endpoint.
 *
 * The first current endpoint is the client's home. It is chosen at random, so that many clients spread over
 * the members. The client returns to it when it is healthy again.
 */
export class ChannelSet {
  private readonly channels: readonly EndpointChannel[];
  private readonly home: number;
  private current: number;
  private readonly closing = new AbortController();

  constructor(options: ConnectOptions, dial: Dial) {
    if (options.endpoints.length === 0)
      throw unsentError(GrpcCode.InvalidArgument, "etcdclient: no available endpoints");
    const settings = channelSettings(options);
    let tls: TlsSettings | undefined;
    this.channels = options.endpoints.map(parseEndpoint).map((endpoint) => {
      const isSecure =
        endpoint.tls === "required" || (endpoint.tls === "optional" && options.tls !== undefined);
      if (isSecure) tls ??= new TlsSettings(options.tls ?? {});
      return new EndpointChannel(endpoint, isSecure ? tls : undefined, settings, dial);
    });
    this.home = options.balance === "ordered" ? 0 : Math.floor(Math.random() * this.channels.length);
    this.current = this.home;
  }

  get isClosed(): boolean {
    return this.closing.signal.aborted;
  }

  get size(): number {
    return this.channels.length;
  }

  /** The home endpoint if the client currently uses another one, else undefined. */
  get homeToReturnTo(): EndpointChannel | undefined {
    return this.current === this.home ? undefined : this.channels[this.home];
  }

  isCurrent(channel: EndpointChannel): boolean {
    return this.channels[this.current] === channel;
  }

  use(channel: EndpointChannel): void {
    this.current = this.channels.indexOf(channel);
  }

  /** Makes the home endpoint the current one. */
  returnHome(): void {
    this.current = this.home;
  }

  /**
   * Returns the channel of an endpoint that was given to `connect`. Errors: `QuorateClientError`
   * InvalidArgument.
   */
  named(name: string): EndpointChannel {
    const channel = this.channels.find((candidate) => candidate.endpoint.name === name.trim());
    if (channel !== undefined) return channel;
    const text = `endpoint ${JSON.stringify(name)} is not one of this client's`;
    throw unsentError(GrpcCode.InvalidArgument, text);
  }

  /**
   * Resolves with a connected channel. Resolves with undefined if there is none by `untilMs` or `signal` is
   * aborted. Errors: `TlsError` if TLS fails at every endpoint, so that waiting does not help.
   */
  async connected(
    untilMs: number,
    signal: AbortSignal | undefined,
    only?: EndpointChannel,
  ): Promise<EndpointChannel | undefined> {
    const { signal: closing } = this.closing;
    closing.throwIfAborted();
    const candidates = only === undefined ? this.inOrder() : [only];
    const first = candidates[0]!;
    if (first.isReady) return first;
    const winner = await firstToConnect(candidates, untilMs, [signal, closing]);
    closing.throwIfAborted();
    if (winner === "refused") {
      const { text, problem, error } = this.tlsFailure(only)!;
      throw new TlsError(GrpcCode.Unavailable, text, problem, true, error);
    }
    if (winner !== undefined && only === undefined) this.use(winner);
    return winner;
  }

  /** The most recent failure at any endpoint, or at `only`, if TLS was the reason. */
  tlsFailure(only: EndpointChannel | undefined): TlsFailure | undefined {
    const failures = (only === undefined ? this.channels : [only]).flatMap(({ failure }) =>
      isOfTls(failure) ? failure : [],
    );
    return failures.sort((a, b) => b.atMs - a.atMs)[0];
  }

  /** The error of the most recent attempt to connect to any endpoint, or to `only`. */
  lastError(only: EndpointChannel | undefined): unknown {
    const failures = (only === undefined ? this.channels : [only]).flatMap(({ failure }) => failure ?? []);
    return failures.sort((a, b) => b.atMs - a.atMs)[0]?.error;
  }

  /** Says for each endpoint, or for `only`, why it takes no connection. */
  problems(only: EndpointChannel | undefined): string {
    return (only === undefined ? this.channels : [only]).map(({ problem }) => problem).join("; ");
  }

  /** Makes the next endpoint the current one, unless an earlier call already moved away from `failed`. */
  leave(failed: EndpointChannel): void {
    if (this.channels[this.current] === failed) this.current = (this.current + 1) % this.channels.length;
  }

  close(): void {
    this.closing.abort(new ClosedError());
    for (const channel of this.channels) channel.close();
  }

  /** All channels, beginning with the current one. */
  inOrder(): EndpointChannel[] {
    return [...this.channels.slice(this.current), ...this.channels.slice(0, this.current)];
  }
}

type TlsFailure = DatedFailure & { readonly problem: TlsProblem };

function isOfTls(failure: DatedFailure | undefined): failure is TlsFailure {
  return failure?.problem !== undefined;
}

/**
 * Resolves with the first candidate that connects, with "refused" if TLS has failed at all of them and a new attempt would fail too, or
 * with undefined if there is none by `untilMs` or one of `signals` is aborted. The next candidate starts after a pause, or at once when
 * all started ones have failed.
 */
function firstToConnect(
  candidates: readonly EndpointChannel[],
  untilMs: number,
  signals: readonly (AbortSignal | undefined)[],
): Promise<EndpointChannel | "refused" | undefined> {
  return new Promise((resolve) => {
    const failed = new Set<EndpointChannel>();
    let started = 0;
    let isOver = false;
    const finish = (winner?: EndpointChannel | "refused"): void => {
      isOver = true;
      clearTimeout(deadline);
      clearInterval(stagger);
      for (const stop of stopListening) stop();
      resolve(winner);
    };
    const keepTrying = async (channel: EndpointChannel): Promise<void> => {
      while (!isOver) {
        await channel.connect();
        if (isOver) return;
        if (channel.isReady) return finish(channel);
        failed.add(channel);
        const isRefused = candidates.every((one) => failed.has(one) && one.failure?.isFinal === true);
        if (isRefused) return finish("refused");
        if (failed.size === started) startNext();
      }
    };
    const startNext = (): void => {
      const next = candidates[started];
      if (next === undefined) return;
      started++;
      void keepTrying(next);
    };
    const stagger = setInterval(startNext, clientLimits.clientConnectStaggerMs);
    const waitMs = Math.max(0, untilMs - performance.now());
    const deadline = setTimeout(finish, waitMs);
    const stopListening: (() => void)[] = [];
    for (const signal of signals) stopListening.push(onAbort(signal, finish));
    if (!isOver) startNext();
  });
}

function channelSettings(options: ConnectOptions): Omit<GrpcChannelSettings, "tls"> {
  const { timeouts } = options;
  const tls = typeof options.tls === "function" ? options.tls() : options.tls;
  return {
    authority: tls?.serverName,
    receiveBytesMax: options.receiveBytesMax ?? clientLimits.clientReceiveBytesMax,
    connectTimeoutMs: clientLimits.clientConnectMsMax,
    redialMs: clientLimits.clientConnectStaggerMs,
    keepaliveIntervalMs: Math.max(timeouts?.keepaliveMs ?? keepaliveMsMin, keepaliveMsMin),
    keepaliveTimeoutMs: timeouts?.keepaliveTimeoutMs ?? 6_000,
    pingsOnlyInCalls: true,
    holdsProcess: false,
  };
}
