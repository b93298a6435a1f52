/** The connections of a client, one per endpoint, and the choice of the endpoint to use. */

import { onAbort } from "../../base/async/on-abort.js";
import { setInterval, setTimeout } from "../../base/timers.js";
import type { GrpcChannelSettings } from "../../http2/client/client.js";
import type { EndpointMessage } from "../diagnostics-messages.js";
import { ClosedError, GrpcCode, TlsError, type TlsProblem, unsentError } from "../errors.js";
import { clientLimits } from "../limits.js";
import type { ConnectOptions } from "../options.js";
import { endpointChannel } from "./diagnostics.js";
import { type ParsedEndpoint, parseEndpoint } from "./endpoint.js";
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
  /** The endpoints that were given to `connect`. Each either requires or forbids TLS. */
  readonly configured: readonly ParsedEndpoint[];
  /** Those of `configured`, and then the learned ones. */
  private channels: readonly EndpointChannel[];
  private readonly home: EndpointChannel;
  private current: EndpointChannel;
  private readonly open: (endpoint: ParsedEndpoint) => EndpointChannel;
  private readonly closing = new AbortController();

  constructor(options: ConnectOptions, dial: Dial) {
    if (options.endpoints.length === 0)
      throw unsentError(GrpcCode.InvalidArgument, "etcdclient: no available endpoints");
    const settings = channelSettings(options);
    const withoutScheme = options.tls === undefined ? "forbidden" : "required";
    this.configured = options.endpoints
      .map(parseEndpoint)
      .map((endpoint) => (endpoint.tls === "optional" ? { ...endpoint, tls: withoutScheme } : endpoint));
    const isSecure = ({ tls }: ParsedEndpoint): boolean => tls === "required";
    const tls = this.configured.some(isSecure) ? new TlsSettings(options.tls ?? {}) : undefined;
    this.open = (endpoint) =>
      new EndpointChannel(endpoint, isSecure(endpoint) ? tls : undefined, settings, dial);
    this.channels = this.configured.map(this.open);
    this.home = this.channels[options.balance === "ordered" ? 0 : Math.floor(Math.random() * this.size)]!;
    this.current = this.home;
  }

  get isClosed(): boolean {
    return this.closing.signal.aborted;
  }

  get size(): number {
    return this.channels.length;
  }

  get inUse(): EndpointChannel {
    return this.current;
  }

  /** The configured endpoint, if there is only one. */
  get onlyConfigured(): string | undefined {
    return this.configured.length === 1 ? this.home.endpoint.name : undefined;
  }

  get names(): readonly string[] {
    return this.channels.map(({ endpoint }) => endpoint.name);
  }

  /** The home endpoint if the client currently uses another one, else undefined. */
  get homeToReturnTo(): EndpointChannel | undefined {
    return this.current === this.home ? undefined : this.home;
  }

  use(channel: EndpointChannel): void {
    const previous = this.current;
    if (channel === previous || channel.isClosed) return;
    this.current = channel;
    this.publish(previous);
  }

  /** Makes the home endpoint the current one. */
  returnHome(): void {
    this.use(this.home);
  }

  /** Replaces the learned endpoints. Calls that run at a former one continue. */
  learn(endpoints: readonly ParsedEndpoint[]): void {
    const { channels: before, current: previous } = this;
    const former = before.slice(this.configured.length);
    const learned = endpoints.map(
      (endpoint) => former.find((one) => one.endpoint.name === endpoint.name) ?? this.open(endpoint),
    );
    const gone = former.filter((channel) => !learned.includes(channel));
    if (this.isClosed || (gone.length === 0 && learned.length === former.length)) return;
    this.channels = [...before.slice(0, this.configured.length), ...learned];
    for (const channel of gone) channel.close();
    if (previous.isClosed) this.current = learned[0] ?? this.home;
    this.publish(previous);
  }

  /**
   * Returns the channel of an endpoint of this client. Errors: `QuorateClientError`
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
    if (this.current === failed) this.use(this.inOrder()[1] ?? failed);
  }

  close(): void {
    this.closing.abort(new ClosedError());
    for (const channel of this.channels) channel.close();
  }

  /** All channels, beginning with the current one. */
  inOrder(): EndpointChannel[] {
    const first = this.channels.indexOf(this.current);
    return [...this.channels.slice(first), ...this.channels.slice(0, first)];
  }

  private publish({ endpoint: previous }: EndpointChannel): void {
    if (!endpointChannel.hasSubscribers) return;
    const message = { endpoint: this.current.endpoint.name, previous: previous.name, endpoints: this.names };
    endpointChannel.publish(message satisfies EndpointMessage);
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
        // Its member has left the cluster.
        if (channel.isClosed) return;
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
