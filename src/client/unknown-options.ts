/**
 * Refuses options that the client does not know, which a program without types can give: a misspelled one would store a key for ever, or
 * read the wrong keys. Programs share one object between calls, so a name is known if any call has it.
 * The compiler refuses a table below that lacks a name of the types, or has another one.
 */
import { GrpcCode, unsentError } from "./errors.js";
import type { AuthOptions, ConnectOptions, TimeoutOptions, TlsOptions } from "./options.js";

/** The property names of all members of a union. */
export type NamesOf<Options> = Options extends unknown ? keyof Options : never;

function namesOf<Options>(table: Record<NamesOf<Options>, true>): ReadonlySet<string> {
  return new Set(Object.keys(table));
}

/** The calls import this file, so their types are compared with this table in test/client/unknown-options.test.ts. */
const callOptions = {
  timeoutMs: true,
  signal: true,
  headers: true,
  isIdleTimeout: true,
  endpoint: true,
  onConnectionChange: true,
  key: true,
  rangeEnd: true,
  prefix: true,
  fromKey: true,
  permType: true,
  limit: true,
  revision: true,
  sortBy: true,
  order: true,
  serializable: true,
  keysOnly: true,
  countOnly: true,
  minModRevision: true,
  maxModRevision: true,
  minCreateRevision: true,
  maxCreateRevision: true,
  lease: true,
  prevKv: true,
  ignoreValue: true,
  ignoreLease: true,
  ttl: true,
  ttlSeconds: true,
  physical: true,
  sameRevision: true,
  firstPageKeys: true,
  pageBytes: true,
  pageKeysMax: true,
  from: true,
  delimiter: true,
  contains: true,
  deleted: true,
  sinceRevision: true,
  exact: true,
  startRevision: true,
  without: true,
  progressNotify: true,
  bytesMax: true,
  onDecodeError: true,
  codec: true,
  decode: true,
  decodeBytes: true,
  id: true,
  ID: true,
  keys: true,
  onRenewed: true,
  user: true,
  password: true,
  noPassword: true,
  bytes: true,
  requestsPerSecond: true,
  learner: true,
  autoPromote: true,
  name: true,
  receivedBytes: true,
  isFinal: true,
  force: true,
  standby: true,
  afterLastWrite: true,
  isPractice: true,
  formats: true,
  onUnreadable: true,
  domain: true,
  dnsPrefix: true,
  registratorPrefix: true,
  priority: true,
  weight: true,
  metadata: true,
  check: true,
  checkIntervalMs: true,
  checkTimeoutMs: true,
  onChange: true,
  onError: true,
  value: true,
};
export type CallOptionName = keyof typeof callOptions;

const callNames: ReadonlySet<string> = new Set(Object.keys(callOptions));
const connectNames = namesOf<ConnectOptions>({
  endpoints: true,
  balance: true,
  learnEndpoints: true,
  timeouts: true,
  tls: true,
  auth: true,
  sendBytesMax: true,
  receiveBytesMax: true,
});
const timeoutNames = namesOf<TimeoutOptions>({
  dialMs: true,
  callMs: true,
  authMs: true,
  keepaliveMs: true,
  keepaliveTimeoutMs: true,
});
const tlsNames = namesOf<TlsOptions>({
  caPem: true,
  certPem: true,
  keyPem: true,
  skipVerify: true,
  serverName: true,
});
const authNames = namesOf<AuthOptions>({ user: true, password: true, token: true });

/** The text never shows the value, which may be a secret. */
function refuse(text: string): never {
  throw unsentError(GrpcCode.InvalidArgument, text);
}

function check(options: unknown, known: ReadonlySet<string>, owner: string, path = ""): void {
  if (typeof options !== "object") return;
  for (const name in options) {
    // Inherited names are methods, like `abort` of an `AbortController` that is given for its `signal`.
    if (known.has(name) || !Object.hasOwn(options, name)) continue;
    if ((options as Record<string, unknown>)[name] !== undefined)
      refuse(`${owner} has no option "${path}${name}"`);
  }
}

/** The connection calls this for each request. So only a call that does something before, or does not pass its options on, needs to. */
export function checkOptions(options: object): void {
  check(options, callNames, "quorate's client");
}

/** Checks the options of a call that takes `ttlSeconds`. `checkOptions` alone would accept the `ttl` of a put, which has no effect here. */
export function checkLeaseOptions(options: { readonly ttlSeconds?: unknown; readonly ttl?: unknown }): void {
  checkOptions(options);
  if (options.ttl !== undefined && options.ttlSeconds === undefined)
    refuse('quorate\'s sessions and services have no option "ttl": use "ttlSeconds"');
}

/** Other calls have these names for a lease and its TTL. A put that ignored one would store its key for ever. */
const putSynonyms = [
  ["ttlSeconds", "ttl"],
  ["id", "lease"],
  ["ID", "lease"],
] as const;

/** A put may get the options of a session or a grant, if it also says how long its key lives. */
export function checkPutOptions(options: Partial<Record<CallOptionName, unknown>>): void {
  if (typeof options !== "object")
    refuse(`the options of a put are an object, such as { lease } or { ttl }, and not a ${typeof options}`);
  checkOptions(options);
  if (options.ttl !== undefined || options.lease !== undefined || options.ignoreLease === true) return;
  for (const [name, own] of putSynonyms)
    if (options[name] !== undefined) refuse(`quorate's put has no option "${name}": use "${own}"`);
}

export function checkConnectOptions(options: ConnectOptions): void {
  const owner = "quorate's connect()";
  check(options, connectNames, owner);
  check(options.timeouts, timeoutNames, owner, "timeouts.");
  check(options.tls, tlsNames, owner, "tls.");
  check(options.auth, authNames, owner, "auth.");
}
