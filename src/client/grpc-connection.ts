/**
 * Sends calls with their deadline, abort signal and token, and retries them after a failure.
 *
 * A call is sent again only if the server cannot execute it twice: a read after `Unavailable`, and any call
 * that certainly was not sent. If the outcome of a write is unknown, the caller gets the error and must
 * decide.
 */

import { AuthenticateRequest, AuthenticateResponse } from "../gen/etcdserver.js";
import { Attempts } from "./attempts.js";
import { awaitToken, deadlineAfter, openDuplex, openStream, sendUnary } from "./call.js";
import { toQuorateError } from "./call-error.js";
import type { CallTarget } from "./call-target.js";
import { ChannelSet } from "./channel.js";
import type { Connection, DuplexHandlers, DuplexStream } from "./connection.js";
import type { Dial, EndpointChannel } from "./endpoint-channel.js";
import {
  AuthError,
  type AuthProblem,
  GrpcCode,
  isClientError,
  isTokenProblem,
  learnerText,
  noDataText,
  QuorateClientError,
  refusingRole,
  TlsError,
  unsent,
} from "./errors.js";
import { HomeKeeper } from "./home-endpoint.js";
import { clientLimits } from "./limits.js";
import { type ClientMethod, clientMethod } from "./method.js";
import type { ConnectOptions, EndpointCallOptions } from "./options.js";
import { noToken, TokenSource } from "./token.js";
import { whileServing } from "./waiting-call.js";

const authenticateMethod = clientMethod(
  "/etcdserverpb.Auth/Authenticate",
  "read",
  AuthenticateRequest,
  AuthenticateResponse,
);

export class GrpcConnection implements Connection {
  private readonly channels: ChannelSet;
  private readonly home: HomeKeeper;
  private readonly tokens: TokenSource;
  private readonly moveListeners: (() => void)[] = [];
  /** The endpoint of each open bidirectional stream. */
  private readonly duplexTargets = new Set<CallTarget>();
  /** For each open stream, a function that ends it. */
  private readonly openStreams = new Set<() => void>();
  readonly callMs: number;
  private readonly dialMs: number;
  private readonly authMs: number;
  private readonly sendBytesMax: number;

  constructor(options: ConnectOptions, dial: Dial) {
    for (const [name, value] of Object.entries(options.timeouts ?? {})) {
      if (Number.isNaN(value)) throw unsent(GrpcCode.InvalidArgument, `timeouts.${name} is not a number`);
    }
    this.tokens = new TokenSource(options.auth, (user, password) => this.authenticate(user, password));
    this.channels = new ChannelSet(options, dial);
    this.callMs = options.timeouts?.callMs ?? clientLimits.clientCallMs;
    this.dialMs = options.timeouts?.dialMs ?? clientLimits.clientDialMs;
    this.authMs = options.timeouts?.authMs ?? this.callMs;
    this.sendBytesMax = options.sendBytesMax ?? clientLimits.clientSendBytesMax;
    this.home = new HomeKeeper(this.channels, this, () => this.moveStreams());
  }

  async unary<Request, Response>(
    method: ClientMethod<Request, Response>,
    request: Request,
    options: EndpointCallOptions,
  ): Promise<Response> {
    const deadlineMs = deadlineAfter(options.timeoutMs ?? this.callMs);
    for (const attempts = this.attempts(options, deadlineMs); ; await attempts.pause()) {
      const target = await this.prepare(method, options, deadlineMs);
      try {
        const send = (signal: AbortSignal | undefined): Promise<Response> =>
          sendUnary(method, request, { target, deadlineMs, signal, sendBytesMax: this.sendBytesMax });
        if (method.waits !== true || !target.hasOthers) return await send(options.signal);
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
    const deadlineMs = deadlineAfter(options.timeoutMs ?? Infinity);
    for (const attempts = this.attempts(options, deadlineMs); ; await attempts.pause()) {
      const target = await this.prepare(method, options, deadlineMs);
      let received = 0;
      try {
        const call = { target, deadlineMs, signal: options.signal };
        const stream = openStream(method, request, call, this.openStreams);
        for await (const response of stream) {
          received++;
          yield response;
        }
        return;
      } catch (error) {
        // Retry only if nothing was yielded yet: the caller would get the same responses twice.
        const isOver = received > 0 || !(await this.mayRepeat(method, error, target, attempts));
        if (isOver) throw toQuorateError(error, method);
      }
    }
  }

  async duplex<Request, Response>(
    method: ClientMethod<Request, Response>,
    handlers: DuplexHandlers<Response>,
  ): Promise<DuplexStream<Request>> {
    const target = await this.prepare({ ...method, waits: true }, {}, Infinity);
    const stream = openDuplex(method, target, this.openStreams, {
      onMessage: handlers.onMessage,
      onEnd: (error) => {
        this.duplexTargets.delete(target);
        // A member that is cut off has many words for it, such as "not a primary lessor". An identity is refused everywhere.
        if (!(error instanceof AuthError)) this.leave(target.channel);
        handlers.onEnd(error);
      },
    });
    this.duplexTargets.add(target);
    return {
      ...stream,
      cancel: () => {
        this.duplexTargets.delete(target);
        stream.cancel();
      },
      leaveEndpoint: () => this.leave(target.channel),
      renewToken: (problem) => this.renewToken(problem, target),
    };
  }

  async logIn(): Promise<void> {
    await this.tokens.get();
  }

  onMove(listener: () => void): void {
    this.moveListeners.push(listener);
  }

  async close(): Promise<void> {
    this.home.stop();
    this.channels.close();
    for (const end of [...this.openStreams]) end();
  }

  /** Calls can leave an endpoint while its streams stay. Those need not move when the calls return. */
  private moveStreams(): void {
    if ([...this.duplexTargets].every(({ channel }) => this.channels.isCurrent(channel))) return;
    for (const listener of this.moveListeners) listener();
  }

  private attempts({ endpoint }: EndpointCallOptions, deadlineMs: number): Attempts {
    const endpoints = endpoint === undefined ? this.channels.size : 1;
    return new Attempts({ endpoints, deadlineMs, dialMs: this.dialMs });
  }

  private leave(channel: EndpointChannel): void {
    this.channels.leave(channel);
    this.home.check();
  }

  private async prepare(
    method: ClientMethod<never, unknown> | ClientMethod<unknown, unknown>,
    options: EndpointCallOptions,
    deadlineMs: number,
  ): Promise<CallTarget> {
    const token = method.path === authenticateMethod.path ? noToken : this.tokens.get();
    const tokenText = token === noToken ? undefined : await awaitToken(token, deadlineMs, options.signal);
    const channel = await this.channelFor(options, deadlineMs);
    // Otherwise the error of a write that was never sent would say that it may have had an effect.
    if (performance.now() >= deadlineMs) throw unsent(GrpcCode.DeadlineExceeded, "context deadline exceeded");
    const metadata = {
      ...(tokenText === undefined ? {} : { token: tokenText }),
      // Otherwise the call could wait for ever at a member that is cut off.
      ...(method.waits === true ? { hasleader: "true" } : {}),
    };
    const hasOthers = options.endpoint === undefined && this.channels.size > 1;
    return {
      channel,
      metadata,
      token,
      hasToken: tokenText !== undefined,
      hasOthers,
      startedMs: performance.now(),
    };
  }

  private async channelFor(options: EndpointCallOptions, deadlineMs: number): Promise<EndpointChannel> {
    const only = options.endpoint === undefined ? undefined : this.channels.named(options.endpoint);
    const dialDeadlineMs = performance.now() + this.dialMs;
    const channel = await this.channels.connected(Math.min(deadlineMs, dialDeadlineMs), options.signal, only);
    if (channel !== undefined) {
      this.home.check();
      return channel;
    }
    if (options.signal?.aborted === true) throw unsent(GrpcCode.Canceled, "context canceled");
    const isLate = deadlineMs <= dialDeadlineMs;
    const code = isLate ? GrpcCode.DeadlineExceeded : GrpcCode.Unavailable;
    const text = isLate
      ? "context deadline exceeded"
      : `no endpoint took a connection within ${this.dialMs} ms`;
    const failure = this.channels.tlsFailure(only);
    if (failure === undefined) throw unsent(code, `${text}: ${this.channels.problems(only)}`);
    throw new TlsError(code, `${text}: ${failure.text}`, failure.problem, false);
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
    // The member may hang, or be cut off from the others. The next call goes to another one.
    if (target.hasOthers && method.waits !== true && isUnanswered(error, target)) this.leave(target.channel);
    if (attempts.count >= clientLimits.clientAttemptsMax) return false;
    if (error instanceof AuthError) return this.hasOtherToken(error.problem, target, attempts.count);
    const role = refusingRole(error.message);
    if (role !== undefined) {
      this.leave(target.channel);
      return attempts.mayFollow(role, target.channel);
    }
    const isLearner = isClientError(error, GrpcCode.FailedPrecondition, learnerText);
    if (error.code !== GrpcCode.Unavailable && !(isLearner && target.hasOthers)) return false;
    // Only an operator can help such a member.
    if (error.message.startsWith(noDataText) && !target.hasOthers) return false;
    this.leave(target.channel);
    return method.repeatable || !error.mayHaveBeenApplied;
  }

  /**
   * Returns true if a call that the server refused may succeed with a new token. It had no effect, so that even a
   * write may be sent again. Errors: those of the log-in.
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
    // Authentication was off at the last log-in. The server now takes the caller for nobody, or for the user named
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

function isUnanswered({ code }: QuorateClientError, { startedMs }: CallTarget): boolean {
  const isAborted =
    code === GrpcCode.Canceled && performance.now() - startedMs >= clientLimits.clientSilenceMs;
  return code === GrpcCode.DeadlineExceeded || isAborted;
}
