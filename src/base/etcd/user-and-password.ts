/** The form in which etcdctl takes a login: in --user, and in its variable. */

export interface UserAndPassword {
  readonly user: string;
  readonly password: string;
}

/** Splits "user:password" at the first colon. Returns undefined if there is none. */
export function splitUser(text: string): UserAndPassword | undefined {
  const colon = text.indexOf(":");
  return colon < 0 ? undefined : { user: text.slice(0, colon), password: text.slice(colon + 1) };
}
