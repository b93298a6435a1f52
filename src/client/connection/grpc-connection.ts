/**
 * Sends calls with their deadline, abort signal and token, and retries them after a failure.
 *
 * A call is sent again only if the server cannot execute it twice: a read after `Unavailable`, and any call
 * that certainly had no effect. If the outcome of a write is unknown, the caller gets the error and must
 * decide.
 */

import { eitherSignal } from "../../base/async/on-abort.js";
import { noDataText } from "../../base/etcd/refusal-texts.js";
import { AuthDefinition } from "../../gen/etcdserver.js";
import {
  AuthError,
  type AuthProblem,
  canceledBy,
  GrpcCode,
  isClientError,
  isOverload,
  isShortage,
  isTokenProblem,
  learnerText,
  QuorateClientError,
  refusingRole,
  TlsError,
  unsentError,
} from "../errors.js";
import { clientLimits } from "../limits.js";
import type { ConnectOptions, EndpointCallOptions } from "../options.js";
import { checkOptions } from "../unknown-options.js";
import { Attempts } from "./attempts.js";
import { awaitWithin, deadlineAfter, openDuplex, openStream, sendUnary } from "./call.js";
import { toQuorateError } from "./call-error.js";
import type { CallTarget } from "./call-target.js";
import { ChannelSet } from "./channel.js";
import type { ClientMethod, Connection, DuplexHandlers, DuplexStream } from "./connection.js";
import type { Dial, EndpointChannel } from "./endpoint-channel.js";
import { HomeKeeper } from "./home-endpoint.js";
import { clientMethod } from "./method.js";
import { SilenceMonitor } from "./silence-monitor.js";
import { noToken, TokenSource } from "./token.js";
import { whileServing } from "./waiting-call.js";

const authenticateMethod = clientMethod(AuthDefinition, "authenticate", "read");

export class GrpcConnection implements Connection {
  private readonly channels: ChannelSet;
  private readonly home: HomeKeeper;
  private readonly silence: SilenceMonitor;
  private readonly tokens: TokenSource;
  private readonly moveListeners = new Set<() => void>();
  /** The endpoint of each open bidirectional stream, with a function that breaks the stream. */
  private readonly duplexTargets = new Map<CallTarget, (error: QuorateClientError) => void>();
  /** One function for each open stream, which ends it. */
  private readonly openStreams = new Set<() => void>();
  readonly callMs: number;
  private readonly dialMs: number;
  private readonly authMs: number;
  private readonly sendBytesMax: number;

  constructor(options: ConnectOptions, dial: Dial) {
    for (const [name, value] of Object.entries(options.timeouts ?? {})) {
      if (Number.isNaN(value))
        throw unsentError(GrpcCode.InvalidArgument, `timeouts.${name} is not a number`);
    }
    this.tokens = new TokenSource(options.auth, (user, password) => this.authenticate(user, password));
    this.channels = new ChannelSet(options, dial);
    this.callMs = options.timeouts?.callMs ?? clientLimits.clientCallMs;
    this.dialMs = options.timeouts?.dialMs ?? clientLimits.clientDialMs;
    this.authMs = options.timeouts?.authMs ?? this.callMs;
    this.sendBytesMax = options.sendBytesMax ?? clientLimits.clientSendBytesMax;
    this.home = new HomeKeeper(this.channels, this, () => this.moveStreams());
    this.silence = new SilenceMonitor({
      channels: () => this.channels.inOrder(),
      isInUse: (channel) =>
        this.channels.isCurrent(channel) ||
        [...this.duplexTargets.keys()].some((one) => one.channel === channel),
      probe: ({ endpoint }, signal) => this.home.isHealthy(endpoint.name, signal),
      replace: (silent, serving) => this.replace(silent, serving),
    });
  }

  /** `mayMove`: a read may be repeated elsewhere if its member is silent. Only once, or a read that stalls each member would visit all. */
  async unary<Request, Response>(
    method: ClientMethod<Request, Response>,
    request: Request,
    options: EndpointCallOptions,
    mayMove = true,
  ): Promise<Response> {
    checkOptions(options);
    const deadlineMs = deadlineAfter(options.timeoutMs ?? this.callMs);
    for (const attempts = this.attempts(options, deadlineMs); ; await attempts.pause()) {
      const target = await this.prepare(method, options, deadlineMs);
      try {
        const send = (signal: AbortSignal | undefined): Promise<Response> =>
          sendUnary(method, request, { target, deadlineMs, signal, sendBytesMax: this.sendBytesMax });
        if (!target.hasOthers) return await send(options.signal);
        if (method.waits !== true) {
          const repeat =
            method.repeatable && mayMove
              ? () =>
                  this.unary(
                    method,
                    request,
                    { ...options, timeoutMs: deadlineMs - performance.now() },
                    false,
                  )
              : undefined;
          return await this.silence.track(target.channel, send(options.signal), repeat);
        }
        const { name } = target.channel.endpoint;
        const member = { endpoint: name, isServing: () => this.home.isHealthy(name) };
        return await whileServing(member, options.signal, send);
      } catch (error) {
        if (!(await this.mayRepeat(method, error, target, attempts))) throw toQuorateError(error, method);
      }
    }
  }

  async *serverStream<Request, Response>(
    method: ClientMethod<Request, Response>,
    request: Request,
    options: EndpointCallOptions,
  ): AsyncGenerator<Response, void, undefined> {
    checkOptions(options);
    const deadlineMs = deadlineAfter(options.timeoutMs ?? Infinity);
    for (const attempts = this.attempts(options, deadlineMs); ; await attempts.pause()) {
      const target = await this.prepare(method, options, deadlineMs);
      const over = new AbortController();
      const signal = eitherSignal(over.signal, options.signal);
      const stream = openStream(method, request, { target, deadlineMs, signal }, this.openStreams);
      let hasYielded = false;
      try {
        const mayMove =
          target.hasOthers && method.repeatable && method.waits !== true && attempts.count === 1;
        const giveUp = (): Promise<never> => Promise.reject(silenceOf(target.channel));
        const first = await (mayMove
          ? this.silence.track(target.channel, stream.next(), giveUp)
          : stream.next());
        if (first.done === true) return;
        hasYielded = true;
        yield first.value;
        return yield* stream;
      } catch (error) {
        // Retry only if nothing was yielded yet: the caller would get the same responses twice.
        const isOver = hasYielded || !(await this.mayRepeat(method, error, target, attempts));
        if (isOver) throw toQuorateError(error, method);
      } finally {
        over.abort();
        void stream.return();
      }
    }
  }

  async duplex<Request, Response>(
    method: ClientMethod<Request, Response>,
    handlers: DuplexHandlers<Response>,
  ): Promise<DuplexStream<Request>> {
    const target = await this.prepare({ ...method, waits: true }, {}, Infinity);
    const onEnd = (error: QuorateClientError): void => {
      cancel();
      // A member that is cut off has many words for it, such as "not a primary lessor". An identity is refused everywhere.
      if (!(error instanceof AuthError)) this.leave(target.channel);
      handlers.onEnd(error);
    };
    const cancel = (): void => {
      this.duplexTargets.delete(target);
      stream.cancel();
    };
    const stream = openDuplex(method, target, this.openStreams, { onMessage: handlers.onMessage, onEnd });
    this.duplexTargets.set(target, onEnd);
    return {
      ...stream,
      cancel,
      leaveEndpoint: () => this.leaveUnanswered(target.channel),
      renewToken: (problem) => this.renewToken(problem, target),
    };
  }

  async logIn(): Promise<void> {
    await this.tokens.get();
  }

  onMove(listener: () => void): () => void {
    this.moveListeners.add(listener);
    return () => this.moveListeners.delete(listener);
  }

  openEndpoints(): readonly string[] {
    return this.channels.isClosed ? [] : this.channels.inOrder().map(({ endpoint }) => endpoint.name);
  }

  async close(): Promise<void> {
    this.home.stop();
    this.silence.stop();
    this.channels.close();
    for (const end of [...this.openStreams]) end();
  }

  /** Calls can leave an endpoint while its streams stay. Those need not move when the calls return. */
  private moveStreams(): void {
    if ([...this.duplexTargets.keys()].every(({ channel }) => this.channels.isCurrent(channel))) return;
    for (const listener of [...this.moveListeners]) listener();
  }

  private attempts({ endpoint, signal }: EndpointCallOptions, deadlineMs: number): Attempts {
    const endpoints = endpoint === undefined ? this.channels.size : 1;
    return new Attempts({ endpoints, deadlineMs, dialMs: this.dialMs, signal });
  }

  private leave(channel: EndpointChannel): void {
    this.channels.leave(channel);
    this.home.check();
  }

  /** The member may hang, or be cut off from the others. The next call goes to another one. */
  private leaveUnanswered(channel: EndpointChannel): void {
    this.leave(channel);
    this.silence.suspect(channel);
  }

  private replace(silent: EndpointChannel, serving: EndpointChannel): void {
    this.channels.use(serving);
    this.home.check();
    for (const [{ channel }, end] of [...this.duplexTargets]) if (channel === silent) end(silenceOf(silent));
  }

  private async prepare(
    method: ClientMethod<never, unknown> | ClientMethod<unknown, unknown>,
    options: EndpointCallOptions,
    deadlineMs: number,
  ): Promise<CallTarget> {
    const token = this.tokenFor(method);
    const tokenText = token === noToken ? undefined : await awaitWithin(token, deadlineMs, options.signal);
    let channel = await this.channelFor(options, deadlineMs);
    const hasOthers = options.endpoint === undefined && this.channels.size > 1;
    // A write cannot be repeated, so it is not sent to a member that may be silent.
    const probed = hasOthers && !method.repeatable ? this.silence.probed(channel) : undefined;
    if (probed !== undefined) {
      await awaitWithin(probed, deadlineMs, options.signal);
      channel = await this.channelFor(options, deadlineMs);
    }
    // Otherwise the error of a write that was never sent would say that it may have had an effect.
    if (performance.now() >= deadlineMs)
      throw unsentError(GrpcCode.DeadlineExceeded, "context deadline exceeded");
    const metadata = {
      ...(tokenText === undefined ? {} : { token: tokenText }),
      // Otherwise the call could wait for ever at a member that is cut off.
      ...(method.waits === true ? { hasleader: "true" } : {}),
    };
    return {
      channel,
      metadata,
      token,
      hasToken: tokenText !== undefined,
      hasOthers,
      startedMs: performance.now(),
    };
  }

  private tokenFor({
    path,
    isProbe,
  }: Pick<ClientMethod<never, unknown>, "path" | "isProbe">): CallTarget["token"] {
    if (path === authenticateMethod.path) return noToken;
    return isProbe === true ? this.tokens.withoutLogin() : this.tokens.get();
  }

  private async channelFor(options: EndpointCallOptions, deadlineMs: number): Promise<EndpointChannel> {
    const only = options.endpoint === undefined ? undefined : this.channels.named(options.endpoint);
    const dialDeadlineMs = performance.now() + this.dialMs;
    const channel = await this.channels.connected(Math.min(deadlineMs, dialDeadlineMs), options.signal, only);
    if (channel !== undefined) {
      this.home.check();
      return channel;
    }
    if (options.signal?.aborted === true) throw canceledBy(options.signal);
    const isLate = deadlineMs <= dialDeadlineMs;
    const code = isLate ? GrpcCode.DeadlineExceeded : GrpcCode.Unavailable;
    const text = isLate
      ? "context deadline exceeded"
      : `no endpoint took a connection within ${this.dialMs} ms`;
    const failure = this.channels.tlsFailure(only);
    if (failure === undefined)
      throw unsentError(code, `${text}: ${this.channels.problems(only)}`, this.channels.lastError(only));
    throw new TlsError(code, `${text}: ${failure.text}`, failure.problem, false, failure.error);
  }

  /**
   * Returns true if the call may be sent again. Also moves to the next endpoint if this one was unavailable, or is a member
   * without a vote.
   */
  private async mayRepeat(
    method: { readonly repeatable: boolean; readonly waits?: boolean },
    error: unknown,
    target: CallTarget,
    attempts: Attempts,
  ): Promise<boolean> {
    if (!(error instanceof QuorateClientError)) return false;
    // For example a write that a frozen leader has lost.
    const isOutdated = this.silence.isProvenSince(target.channel, target.startedMs);
    const isSilent = target.hasOthers && method.waits !== true && isUnanswered(error, target);
    if (isSilent && !isOutdated) this.leaveUnanswered(target.channel);
    if (attempts.count >= clientLimits.clientAttemptsMax) return false;
    if (error instanceof AuthError) return this.hasOtherToken(error.problem, target, attempts.count);
    // The client stays: all members apply each write, and its streams would have to move too.
    if (isOverload(error)) return !error.mayHaveBeenApplied && attempts.mayBackOff();
    const role = refusingRole(error.message);
    if (role !== undefined) {
      this.leave(target.channel);
      return attempts.mayFollow(role, target.channel);
    }
    const isLearner = isClientError(error, GrpcCode.FailedPrecondition, learnerText);
    if (error.code !== GrpcCode.Unavailable && !(isLearner && target.hasOthers)) return false;
    // Only an operator can help such a member.
    if (error.message.startsWith(`etcdserver: ${noDataText}`) && !target.hasOthers) return false;
    this.leave(target.channel);
    if (method.repeatable) return true;
    return !error.mayHaveBeenApplied && (attempts.hasTimeLeft || !isShortage(error));
  }

  /**
   * Returns true if a call that the server refused may succeed with a new token. It had no effect, so that even a
   * write may be sent again. Errors: those of the login.
   */
  private async hasOtherToken(problem: AuthProblem, target: CallTarget, attempt: number): Promise<boolean> {
    // A caller with only a certificate is refused if users change during its call.
    if (target.token === noToken) return problem === "old-token";
    if (!target.hasToken) return this.renewToken(problem, target) && (await this.tokens.get()) !== undefined;
    // Requests about a user without a name get this answer too, whatever the token is.
    if (problem === "no-user-name" && attempt > clientLimits.clientTokenRefusalsMax) return false;
    return this.renewToken(problem, target);
  }

  /** Makes later calls use another token than `refused`. Returns false if there is none, or if it would not help. */
  private renewToken(problem: AuthProblem, refused: CallTarget): boolean {
    // Authentication was off at the last login. The server now takes the caller for nobody, or for the user named
    // in its certificate.
    const isStranger = !refused.hasToken && (problem === "permission-denied" || problem === "user-not-found");
    return (isStranger || isTokenProblem(problem)) && this.tokens.renew(refused.token);
  }

  private async authenticate(user: string, password: string): Promise<string | undefined> {
    try {
      const request = { name: user, password };
      return (await this.unary(authenticateMethod, request, { timeoutMs: this.authMs })).token;
    } catch (error) {
      if (error instanceof AuthError && error.problem === "not-enabled") return undefined;
      throw error;
    }
  }
}

function silenceOf({ endpoint: { name } }: EndpointChannel): QuorateClientError {
  return new QuorateClientError(GrpcCode.Unavailable, `${name} does not answer`, false, name);
}

function isUnanswered({ code }: QuorateClientError, { startedMs }: CallTarget): boolean {
  const isAborted =
    code === GrpcCode.Canceled && performance.now() - startedMs >= clientLimits.clientSilenceMs;
  return code === GrpcCode.DeadlineExceeded || isAborted;
}
