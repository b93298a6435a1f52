/** Calls of the JSON API, as the user who has logged in (session.ts). */

import { fetchFromMember } from "./other-members.js";
import { session, sessionToken, setSession } from "./session.js";
import { loadSettings } from "./settings.js";

export class GatewayError extends Error {
  constructor(
    message: string,
    /** gRPC's number of the error; 0 if no answer came. */
    readonly code: number,
  ) {
    super(message);
  }
}

/** gRPC codes that the page treats in its own way. */
export const Code = { InvalidArgument: 3, PermissionDenied: 7, Unavailable: 14 } as const;

/** The password that got the token; undefined after a reload. */
let password: string | undefined;
let userOfCertificate: string | undefined;

/** Logs in for all later calls. Errors: GatewayError. */
export async function logIn(user: string, given: string): Promise<void> {
  const response = await requestOnce("auth/authenticate", { name: user, password: given }, {});
  const { token } = (await response.json()) as { readonly token: string };
  password = given;
  setSession({ kind: "loggedIn", user, token });
}

export function logOut(): void {
  password = undefined;
  setSession({ kind: "loggedOut", user: "", hasEnded: false });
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
  const [error, { named }] = await Promise.all([
    requestOnce("cluster/member/list", { linearizable: false }, { isAnonymous: true }).then(
      () => undefined,
      (refusal: unknown) => refusal,
    ),
    loadSettings(),
  ]);
  // Without --client-cert-auth, the name in a certificate means nothing.
  userOfCertificate = named?.isUser && !asksForUser(error) ? named.name : undefined;
  if (named === undefined && !asksForUser(error)) {
    // After an error, the pages say what is wrong, and continue when it is over.
    if (error === undefined || session().kind === "unknown") setSession({ kind: "open" });
  } else if (["unknown", "open"].includes(session().kind)) {
    if (userOfCertificate === undefined) logOut();
    else logInByCertificate(userOfCertificate);
  }
}

/**
 * A token ends after some minutes without a request. Returns true if `error` says so and there is a new one now. Without a password,
 * the login form comes back.
 */
export async function hasNewToken(error: unknown): Promise<boolean> {
  const isOld =
    error instanceof GatewayError && /invalid auth token|revision of auth store/.test(error.message);
  if (!isOld && !asksForUser(error)) return false;
  const old = session();
  const user = old.kind === "loggedIn" ? old.user : "";
  if (isOld && password !== undefined) {
    try {
      await logIn(user, password);
      return true;
    } catch (refusal) {
      // No answer says nothing about the user.
      if (!(refusal instanceof GatewayError) || refusal.code === 0) throw refusal;
    }
  }
  password = undefined;
  setSession({ kind: "loggedOut", user, hasEnded: old.kind === "loggedIn" });
  return false;
}

function asksForUser(error: unknown): boolean {
  return error instanceof GatewayError && error.message.includes("user name is empty");
}

export interface CallOptions {
  /** The URL of another member. Default: the one that served the page, which alone can answer `stream`. */
  readonly endpoint?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** `path` is what follows /v3/. Numbers of 64 bits are strings. Errors: GatewayError. */
export async function call<Answer>(path: string, body: object, options: CallOptions = {}): Promise<Answer> {
  return (await request(path, body, options)).json() as Promise<Answer>;
}

/** Yields the answers of a stream until it ends or `signal` aborts. Errors: GatewayError. */
export async function* stream<Answer>(
  path: string,
  body: object,
  options: CallOptions,
): AsyncGenerator<Answer> {
  const response = await request(path, body, options);
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  try {
    for (;;) {
      const { value, done } = await reader.read();
      if (done) return;
      const lines = (rest + value).split("\n");
      rest = lines.pop()!;
      for (const line of lines) {
        if (line === "") continue;
        const { result, error } = JSON.parse(line) as {
          result?: Answer;
          error?: { message?: string; code?: number; grpc_code?: number };
        };
        if (error !== undefined)
          throw new GatewayError(error.message ?? "the stream failed", error.grpc_code ?? error.code ?? 2);
        if (result !== undefined) yield result;
      }
    }
  } finally {
    // A browser has only six connections to a member.
    reader.cancel().catch(() => {});
  }
}

async function request(path: string, body: object, options: CallOptions): Promise<Response> {
  try {
    return await requestOnce(path, body, options);
  } catch (error) {
    // Another member may not accept the certificate that this one does, as during a rollout of --json-cert-auth.
    if (options.endpoint !== undefined && asksForUser(error)) throw error;
    if (!(await hasNewToken(error))) throw error;
    return requestOnce(path, body, options);
  }
}

async function requestOnce(
  path: string,
  body: object,
  { endpoint = "", signal, isAnonymous = false }: CallOptions & { readonly isAnonymous?: boolean },
): Promise<Response> {
  const token = isAnonymous ? undefined : sessionToken();
  let response: Response;
  try {
    const url = `${endpoint}/v3/${path}`;
    const init: RequestInit = {
      method: "POST",
      body: JSON.stringify(body),
      headers: token === undefined ? {} : { Authorization: token },
    };
    response = await (endpoint === ""
      ? fetch(url, { ...init, signal: signal ?? null })
      : fetchFromMember(url, init, signal));
  } catch (error) {
    if (signal?.aborted === true) throw error;
    throw new GatewayError("the member does not answer", 0);
  }
  if (response.ok) return response;
  const text = await response.text();
  let failure: { readonly message?: string; readonly error?: string; readonly code?: number } = {};
  try {
    failure = JSON.parse(text);
  } catch {}
  throw new GatewayError(
    failure.message ?? failure.error ?? (text.trim() || response.statusText),
    failure.code ?? 2,
  );
}
