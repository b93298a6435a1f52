/**
 * What the server knows of client libraries: how a call shows its client, and which client has which trait. No other file tells clients
 * apart. A client without a trait is treated as etcd treats it.
 */

export interface ClientCall {
  readonly way: "grpc" | "json";
  metadata(key: string): string | undefined;
}

/** etcd's clientv3, and so etcdctl and Kubernetes. */
const go = (call: ClientCall) => call.metadata("client-api-version") !== undefined;
/** Any client that asks for redirects. */
const optedIn = (call: ClientCall) => call.metadata("quorate-redirect") === "true";
const npmEtcd3 = (call: ClientCall) => call.metadata("user-agent")?.includes("grpc-node-js") === true;
/** quorate/client. Unlike gRPC's libraries, it sends no user agent. Neither does a member or proxy that forwards a call. */
const quorate = (call: ClientCall) => call.way === "grpc" && call.metadata("user-agent") === undefined;
/** Its streams and waiting calls, which require a leader. */
const quorateStream = (call: ClientCall) => quorate(call) && call.metadata("hasleader") === "true";
const grpcLibrary = (call: ClientCall) => call.metadata("user-agent")?.includes("grpc-") === true;
const grpcWebProxy = (call: ClientCall) => call.metadata("x-grpc-web") !== undefined;
/** A page can blank this header, but not remove it. Node's fetch has it too, but also a mode, which a browser sends only with the site. */
const namesLanguage = (call: ClientCall) =>
  call.metadata("accept-language") !== undefined && call.metadata("sec-fetch-mode") === undefined;
/** One of these is left even if the user has changed the browser's name. */
const browser = (call: ClientCall) =>
  call.metadata("user-agent")?.includes("Mozilla/") === true ||
  namesLanguage(call) ||
  call.metadata("sec-fetch-site") !== undefined;

const traits = {
  /** It repeats a unary call or a keep-alive at its next endpoint after `noConnection`. */
  repeatsCalls: [go, optedIn],
  /** It repeats a write after no other status, up to 100 times, also if it has only one endpoint. */
  retriesBlindly: [go],
  /** It has another endpoint, and takes any redirected call there. clientv3 would block in `Watch`, also for events that this member has. */
  hasOtherEndpoint: [optedIn],
  /** It reopens a watch or keep-alive stream after Unavailable. Python's and npm's clients end their watches for good. */
  reopensStreams: [go, optedIn, quorateStream],
  /** It checks on a new stream that no restore has lost what its watches have seen, so a proxy must not resume them for it. */
  checksTimeline: [quorateStream],
  /** It reopens a stream at the next endpoint in its rotation, which may be the one that has just refused it. */
  rotatesEndpoints: [go],
  /** It closes its watches after "no leader", and after a timeout of the login that precedes a new stream. */
  closesWatchesOnError: [go],
  /** It accepts a progress notification that it has not asked for. npm's etcd3 throws. */
  acceptsAnyProgress: [go],
  /** It logs in again and repeats the call if its token is rejected. */
  logsInAgain: [go],
  /** It finds the primary by the text of a standby's refusal. */
  readsRefusals: [optedIn, quorate],
  /** It avoids an endpoint for some seconds after three refusals. */
  hasCircuitBreaker: [npmEtcd3],
  /** `etcdctl endpoint health` reads the key "health", and takes PermissionDenied for success. */
  readsHealthKey: [go],
  /** Its gRPC calls pass on any `origin`. A page cannot send these signs to another origin, because no preflight allows them. */
  passesOriginOn: [grpcLibrary, grpcWebProxy],
  /** It sends the requests of any website, and shows its certificate for them. */
  runsPages: [browser],
  /** Its GET without TLS may be a page's. The user agent does not tell, because PowerShell and many monitors call themselves Mozilla. */
  fetchesForPages: [namesLanguage],
} as const;

export function clientHas(call: ClientCall, trait: keyof typeof traits): boolean {
  return traits[trait].some((isClient) => isClient(call));
}
