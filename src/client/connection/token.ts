/** The auth token of a client. It is fetched at the first call, and again when a server rejects it. */
import { AuthError, GrpcCode } from "../errors.js";
import type { AuthOptions } from "../options.js";

/** Requests a token from the cluster. The result is undefined if authentication is not enabled there. */
type Authenticate = (user: string, password: string) => Promise<string | undefined>;

/** Errors: `AuthError` if the token cannot be sent in a header. The message does not contain the token. */
function checkToken(token: string): void {
  if (/^[ -~]*$/.test(token)) return;
  const text = "the auth token contains a line end or another character that cannot be sent";
  throw new AuthError(GrpcCode.InvalidArgument, text, undefined, "unusable-token");
}

export class TokenSource {
  private pending: Promise<string | undefined> | undefined;
  /** The last fetch that has returned a token. */
  private fetched: Promise<string | undefined> | undefined;

  /** Errors: `AuthError` for a fixed token that cannot be sent. */
  constructor(
    private readonly auth: AuthOptions | undefined,
    private readonly authenticate: Authenticate,
  ) {
    if (auth !== undefined && "token" in auth) checkToken(auth.token);
  }

  /** Returns the token to send, or undefined for none. Calls that arrive during a fetch share that fetch. */
  get(): Promise<string | undefined> {
    if (this.auth === undefined) return noToken;
    this.pending ??= "token" in this.auth ? Promise.resolve(this.auth.token) : this.fetch(this.auth);
    return this.pending;
  }

  /** Works like `get`, but returns `noToken` where `get` would log in. */
  withoutLogin(): Promise<string | undefined> {
    if (this.auth === undefined || "token" in this.auth) return this.get();
    return this.pending !== undefined && this.pending === this.fetched ? this.pending : noToken;
  }

  /** Drops a token that a server rejected. Returns false if no other token can be fetched. */
  renew(refused: Promise<string | undefined>): boolean {
    if (this.auth === undefined || "token" in this.auth) return false;
    if (this.pending === refused) this.pending = undefined;
    return true;
  }

  private fetch(auth: Extract<AuthOptions, { readonly user: string }>): Promise<string | undefined> {
    const logIn = async (): Promise<string | undefined> => {
      const password = typeof auth.password === "string" ? auth.password : auth.password();
      const token = await this.authenticate(auth.user, password);
      if (token === undefined) return undefined;
      checkToken(token);
      this.fetched = fetched;
      return token;
    };
    const fetched = logIn();
    // Drop a failed fetch so that the next call tries again.
    fetched.catch(() => {
      if (this.pending === fetched) this.pending = undefined;
    });
    return fetched;
  }
}

/** The token of a call that needs none. */
export const noToken: Promise<undefined> = Promise.resolve(undefined);
