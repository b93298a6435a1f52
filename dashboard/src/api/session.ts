/**
 * The login state of the page. The browser keeps the token in sessionStorage, so that a reload does not log out:
 *
 * - It belongs to this tab and to the address of this member, and is gone when the tab is closed. localStorage would keep the token
 *   on the disk, and give it to all tabs.
 * - The browser never sends it by itself. It would send a cookie with each request to this host, also to other ports and for
 *   other sites.
 * - A script in the page could read it, as it could read any variable. The Content-Security-Policy allows only scripts of the
 *   member.
 *
 * The password stays in memory. It gets a new token when the old one has ended, until the next reload.
 */

export type Session =
  /** No call has been answered yet. */
  | { readonly kind: "unknown" }
  /** The cluster has no users. */
  | { readonly kind: "open" }
  /** `hasEnded`: somebody was logged in until now. */
  | { readonly kind: "loggedOut"; readonly user: string; readonly hasEnded: boolean }
  /** If there is no token, the browser's certificate identifies the user. */
  | { readonly kind: "loggedIn"; readonly user: string; readonly token: string | undefined };

const storageKey = "quorate session";

let current: Session = stored();
const listeners = new Set<(session: Session) => void>();

export function session(): Session {
  return current;
}

export function sessionToken(): string | undefined {
  return current.kind === "loggedIn" ? current.token : undefined;
}

/** Calls `listener` after each change. Returns a function that ends this. */
export function onSession(listener: (session: Session) => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function setSession(next: Session): void {
  if (JSON.stringify(next) === JSON.stringify(current)) return;
  current = next;
  if (sessionToken() !== undefined) sessionStorage.setItem(storageKey, JSON.stringify(next));
  else sessionStorage.removeItem(storageKey);
  for (const listener of listeners) listener(next);
}

function stored(): Session {
  try {
    const { kind, user, token } = JSON.parse(sessionStorage.getItem(storageKey) ?? "{}") as Partial<
      Extract<Session, { readonly kind: "loggedIn" }>
    >;
    if (kind === "loggedIn" && typeof user === "string" && typeof token === "string")
      return { kind, user, token };
  } catch {
    // Somebody else has written there.
  }
  return { kind: "unknown" };
}
