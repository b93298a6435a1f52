/** Calls of the JSON API, as the user who has logged in (session.ts). */
import { GatewayError, isDenied } from "./gateway-error.js";
import { type AnswerOf, decodeAnswer, encodeRequest, type Path, type RequestOf } from "./messages.js";
import { type Post, type RequestOptions, requestLines, requestText } from "./requests.js";
import { routes } from "./routes.js";
import { forgetUser, session, sessionToken, setSession } from "./session.js";
import { refreshSettings, settings } from "./settings.js";

export { GatewayError, isDenied };

/** gRPC codes that the page treats in its own way. */
export const Code = { NotFound: 5, PermissionDenied: 7, Unavailable: 14 } as const;

export interface CallOptions extends RequestOptions {
  /** True for a transaction that only reads. */
  readonly isRead?: boolean;
}

/** `path` is what follows /v3/. Errors: GatewayError. */
export async function rpc<At extends Path>(
  path: At,
  request: RequestOf<At>,
  options: CallOptions = {},
): Promise<AnswerOf<At>> {
  const send = async () => requestText(`/v3/${path}`, options, await signedPost(path, request, options));
  return decodeAnswer(path, JSON.parse(await withToken(send, options)));
}

/** Yields the answers of a stream until it ends or `signal` aborts. Errors: GatewayError. */
export async function* rpcStream<At extends Path>(
  path: At,
  request: RequestOf<At>,
  options: CallOptions,
): AsyncGenerator<AnswerOf<At>> {
  const open = async () => {
    const lines = requestLines(`/v3/${path}`, options, await signedPost(path, request, options));
    return { lines, first: await lines.next() };
  };
  const { lines, first } = await withToken(open, options);
  try {
    for (let line = first; !line.done; line = await lines.next())
      yield decodeAnswer(path, resultIn(line.value));
  } finally {
    await lines.return(undefined);
  }
}

/** Returns the answer in one line of a stream. Errors: GatewayError if the line has an error. */
export function resultIn(line: string): unknown {
  const { result, error } = JSON.parse(line) as {
    readonly result?: unknown;
    readonly error?: { readonly message?: string; readonly code?: number; readonly grpc_code?: number };
  };
  if (result !== undefined) return result;
  throw new GatewayError(error?.message ?? "the stream failed", error?.grpc_code ?? error?.code ?? 2);
}

function postOf(path: Path, request: object, { isRead = routes[path].isRead }: CallOptions): Post {
  return { body: encodeRequest(request), token: undefined, isWrite: !isRead };
}

/**
 * Adds the token, unless another program or cluster answers at `endpoint`. An advertised URL can lead anywhere: the default is the
 * browser's own host, and a member's address may have been given away. Errors: GatewayError if nobody answers there.
 */
async function signedPost(path: Path, request: object, options: CallOptions): Promise<Post> {
  const [post, token] = [postOf(path, request, options), sessionToken()];
  if (token === undefined || !options.endpoint) return { ...post, token };
  // Both calls tell the cluster's id without a login. A member of etcd has only the second, which needs a leader.
  const { header } = await anonymousRpc("standby/status", {}, options).catch((error: GatewayError) => {
    if (error.code !== Code.NotFound) throw error;
    return anonymousRpc("auth/status", {}, options);
  });
  return String(header?.clusterId) === settings().clusterId ? { ...post, token } : post;
}

/** Sends a request again if it was refused for its token, and there is a new one. */
async function withToken<Answer>(send: () => Promise<Answer>, { endpoint }: CallOptions): Promise<Answer> {
  const before = session();
  try {
    return await send();
  } catch (error) {
    // Another member may not accept the certificate that this one does, as during a rollout of --json-cert-auth.
    if (endpoint !== undefined && asksForUser(error)) throw error;
    // A request must neither end the session of the next user, nor run as that user.
    const now = session();
    if (now.kind === "loggedIn" && (before.kind !== "loggedIn" || before.user !== now.user)) throw error;
    if (!(await hasNewToken(error))) throw error;
    return send();
  }
}

/** Calls without the token. */
async function anonymousRpc<At extends Path>(
  path: At,
  request: RequestOf<At>,
  options: RequestOptions = {},
): Promise<AnswerOf<At>> {
  return decodeAnswer(path, JSON.parse(await requestText(`/v3/${path}`, options, postOf(path, request, {}))));
}

/** The password that got the token; undefined after a reload. */
let password: string | undefined;
let userOfCertificate: string | undefined;
/** All calls that find their token ended share one login. */
let renewal: Promise<void> | undefined;

/** Returns a token, and leaves the session as it is. Errors: GatewayError. */
export async function checkPassword(name: string, given: string): Promise<string> {
  return (await anonymousRpc("auth/authenticate", { name, password: given })).token;
}

/** Logs in for all later calls. Errors: GatewayError. */
export async function logIn(user: string, given: string): Promise<void> {
  const token = await checkPassword(user, given);
  password = given;
  setSession({ kind: "loggedIn", user, token });
}

export function logOut(): void {
  const token = sessionToken();
  password = undefined;
  forgetUser();
  const after = token?.split(".").length === 3 ? "jwt" : "simple";
  setSession({ kind: "loggedOut", user: "", ...(token !== undefined && { after }) });
}

/** The user that the browser's certificate stands for; undefined if there is none. */
export function certificateUser(): string | undefined {
  return userOfCertificate;
}

export function logInByCertificate(user: string): void {
  password = undefined;
  setSession({ kind: "loggedIn", user, token: undefined });
}

/** Finds out if the cluster asks for a user. It needs no leader, unlike the call that etcd has for this. */
export async function findSession(): Promise<void> {
  const [error] = await Promise.all([
    anonymousRpc("cluster/member/list", { linearizable: false }).then(
      () => undefined,
      (refusal: unknown) => refusal,
    ),
    refreshSettings(),
  ]);
  const { named } = settings();
  // Without --client-cert-auth, the name in a certificate means nothing.
  userOfCertificate = named?.isUser && !asksForUser(error) ? named.name : undefined;
  if (named === undefined && !asksForUser(error)) {
    // After an error, the pages say what is wrong, and continue when it is over.
    if (error === undefined || session().kind === "unknown") setSession({ kind: "open" });
  } else if (["unknown", "open"].includes(session().kind)) {
    if (userOfCertificate === undefined) setSession({ kind: "loggedOut", user: "" });
    else logInByCertificate(userOfCertificate);
  }
}

/**
 * A token ends after some minutes without a request. Returns true if `error` says so and there is a new one now. Without a password,
 * the login form comes back.
 */
export async function hasNewToken(error: unknown): Promise<boolean> {
  const failure = error instanceof GatewayError ? error.failure : undefined;
  if (failure !== "InvalidAuthToken" && failure !== "AuthOldRevision" && failure !== "UserEmpty")
    return false;
  renewal ??= renewToken().finally(() => {
    renewal = undefined;
  });
  await renewal;
  return session().kind !== "loggedOut";
}

async function renewToken(): Promise<void> {
  const old = session();
  if (old.kind === "loggedOut") return;
  const user = old.kind === "loggedIn" ? old.user : "";
  const token =
    password === undefined
      ? undefined
      : await checkPassword(user, password).catch((refusal: GatewayError) => {
          // A cluster that does not answer says nothing about the user.
          if (refusal.isTemporary) throw refusal;
          return undefined;
        });
  // The user may have logged out meanwhile.
  if (session() !== old) return;
  if (token !== undefined) setSession({ kind: "loggedIn", user, token });
  else {
    password = undefined;
    setSession({ kind: "loggedOut", user, ...(old.kind === "loggedIn" && { after: "expiry" }) });
    // The token also ends when somebody disables authentication.
    await findSession();
  }
}

function asksForUser(error: unknown): boolean {
  return error instanceof GatewayError && error.failure === "UserEmpty";
}
