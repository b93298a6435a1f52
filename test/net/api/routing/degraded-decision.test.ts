/** What each client gets at a degraded or joining member. A changed cell changes docs/reference/degraded-members.md, "What clients see". */
import { expect, test } from "vitest";
import { emptyBytes } from "../../../../src/base/bytes.js";
import type { CallContext } from "../../../../src/http2/rpc.js";
import { decideDegraded, type Situation } from "../../../../src/net/api/routing/degraded-decision.js";
import { decide, type RoutedCall } from "../../../../src/net/api/routing/policy.js";
import { patientCall } from "../../../support/fakes/callers.js";

const sending = (metadata: Record<string, string>): CallContext => ({
  ...patientCall,
  metadata: (key) => metadata[key],
});
const python = { "user-agent": "grpc-python/1.85.1 grpc-c/56.0.0" };
const clients = {
  go: sending({ "client-api-version": "3.7" }),
  goRequiringLeader: sending({ "client-api-version": "3.7", hasleader: "true" }),
  optedIn: sending({ ...python, "quorate-redirect": "true" }),
  quorate: sending({ hasleader: "true" }),
  python: sending(python),
  etcd3: sending({ "user-agent": "grpc-node-js/1.14" }),
  json: { ...sending({ hasleader: "true" }), way: "json" },
} as const satisfies Record<string, CallContext>;
type Client = keyof typeof clients;

const methods = {
  put: { kind: "unary", path: "/etcdserverpb.KV/Put" },
  login: { kind: "unary", path: "/etcdserverpb.Auth/Authenticate" },
  lock: { kind: "unary", path: "/v3lockpb.Lock/Lock", failsAsClient: true },
  list: { kind: "serverStream", path: "/etcdserverpb.KV/RangeStream" },
  observe: { kind: "serverStream", path: "/v3electionpb.Election/Observe", failsAsClient: true },
  keepAlive: { kind: "bidi", path: "/etcdserverpb.Lease/LeaseKeepAlive" },
  watch: { kind: "bidi", path: "/etcdserverpb.Watch/Watch" },
} as const satisfies Record<string, RoutedCall["method"]>;
type Kind = keyof typeof methods;

const usual: Situation = {
  ...{ state: "cutOff", isStalled: false, target: "none" },
  ...{ risksLease: false, retriedMs: 0, requestTimeoutMs: 7_000 },
};

/** The route of a new call, "+end" if such an open stream is ended, and the hold in ms. */
function outcome(call: CallContext, kind: Kind, situation: Partial<Situation>, isForwarded = false): string {
  const routed: RoutedCall = {
    method: methods[kind],
    call,
    need: "primary",
    request: emptyBytes,
    isForwarded,
  };
  const decision = decideDegraded(routed, { ...usual, ...situation });
  const route = decide(decision, routed);
  const hold = route === "redirect" && decision.holdMs > 0 ? `@${decision.holdMs}` : "";
  return `${route}${decision.endsStream ? "+end" : ""}${hold}`;
}

const columns: readonly Partial<Situation>[] = [
  { state: "lagging", isStalled: true },
  { state: "lagging", target: "connected" },
  { state: "lagging", target: "known", isStalled: true },
  { state: "lagging", target: "connected", isStalled: true },
  { state: "cutOff", isStalled: true },
  { state: "cutOff", target: "connected" },
  { state: "cutOff", target: "connected", isStalled: true },
  { state: "joining" },
  { state: "joining", target: "connected" },
];

/** `other` stands for Python's client, npm's etcd3 and JSON, `unary` for a put, a login and a lock. */
const table = `
  state               lagging lagging   lagging lagging     cutOff       cutOff      cutOff       joining      joining
  target              none    connected known   connected   none         connected   connected    none         connected
  isStalled           yes     no        yes     yes         yes          no          yes          no           no

  go       unary      serve   forward   forward forward     redirect     forward     forward      redirect     redirect
  go       list       serve   forward   forward forward     serve        forward     forward      serve        forward
  go       observe    serve   serve     serve   serve       serve        serve       serve        serve        serve
  go       keepAlive  serve   forward   forward forward+end redirect+end forward+end forward+end  redirect+end forward+end
  go       watch      serve   serve     forward forward+end serve        serve       forward+end  serve        serve

  optedIn  unary      serve   forward   forward forward     redirect     forward     forward      redirect     redirect
  optedIn  list       serve   forward   forward forward     redirect     forward     forward      redirect     redirect
  optedIn  observe    serve   serve     serve   serve       redirect     redirect    redirect     redirect     redirect
  optedIn  keepAlive  serve   forward   forward forward+end redirect+end forward+end forward+end  redirect+end forward+end
  optedIn  watch      serve   serve     forward forward+end redirect     redirect    forward+end  redirect     redirect

  quorate  unary      serve   forward   forward forward     serve        forward     forward      serve        forward
  quorate  list       serve   forward   forward forward     serve        forward     forward      serve        forward
  quorate  observe    serve   serve     serve   serve       serve        serve       serve        serve        serve
  quorate  keepAlive  serve   forward   forward forward+end serve        forward     forward+end  serve        forward
  quorate  watch      serve   serve     forward forward+end serve        serve       forward+end  serve        serve

  other    unary      serve   forward   forward forward     serve        forward     forward      serve        forward
  other    list       serve   forward   forward forward     serve        forward     forward      serve        forward
  other    observe    serve   serve     serve   serve       serve        serve       serve        serve        serve
  other    keepAlive  serve   serve     serve   serve       serve        serve       serve        serve        serve
  other    watch      serve   serve     serve   serve       serve        serve       serve        serve        serve
`;
const groups: Record<string, readonly string[]> = {
  go: ["go", "goRequiringLeader"],
  other: ["python", "etcd3", "json"],
  unary: ["put", "login", "lock"],
};
const rows = table
  .trim()
  .split(/\n+/)
  .slice(3)
  .map((line) => line.trim().split(/ +/) as [string, string, ...string[]]);

test.each(rows)("a new call of %s: %s", (group, kinds, ...cells) => {
  for (const client of (groups[group] ?? [group]) as Client[])
    for (const kind of (groups[kinds] ?? [kinds]) as Kind[])
      expect(columns.map((column) => outcome(clients[client], kind, column))).toEqual(cells);
});

const { go, goRequiringLeader, optedIn } = clients;
const withDeadline = { ...go, timeoutMs: 600_000 };
/** nginx opens a connection for each attempt. */
const proxied = (call: CallContext) => ({ ...call, opensConnection: true });
const joining = { state: "joining", target: "known" } as const;

test.each<[string, CallContext, Kind, Partial<Situation>, string]>([
  ["the first retries are not held", go, "put", { retriedMs: 199 }, "redirect"],
  ["later ones are held for half their age", go, "put", { retriedMs: 200 }, "redirect@100"],
  [
    "without a deadline, at most for a tenth of the timeout",
    go,
    "put",
    { retriedMs: 60_000 },
    "redirect@700",
  ],
  ["with one, for a tenth of their age", withDeadline, "put", { retriedMs: 60_000 }, "redirect@6000"],
  ["so is a login", go, "login", { retriedMs: 60_000 }, "redirect@6000"],
  ["no hold exceeds the timeout", withDeadline, "put", { retriedMs: 500_000 }, "redirect@7000"],
  ["a retry that requires a leader is served", goRequiringLeader, "put", { retriedMs: 200 }, "serve"],
  [
    "a client that has another endpoint is never held",
    proxied(optedIn),
    "put",
    { retriedMs: 900 },
    "redirect",
  ],
  ["an untraceable call is held for its share of the timeout", proxied(go), "put", {}, "redirect@70"],
  ["a joining member forwards a retry", go, "put", { ...joining, retriedMs: 200 }, "forward"],
  [
    "but not that of a client with another endpoint",
    optedIn,
    "put",
    { ...joining, retriedMs: 200 },
    "redirect",
  ],
  [
    "any client's keep-alive is forwarded if it would lose its lease",
    clients.python,
    "keepAlive",
    { target: "known", risksLease: true },
    "forward",
  ],
])("%s", (_, call, kind, situation, expected) => {
  expect(outcome(call, kind, situation)).toBe(expected);
});

test("a stalled member ends the watches that were forwarded to it, also without a target", () => {
  const outcomes = [false, true].map((isStalled) => outcome(clients.python, "watch", { isStalled }, true));
  expect(outcomes).toEqual(["serve", "serve+end"]);
});
