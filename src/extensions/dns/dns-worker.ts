/** The thread of dns-thread.ts. It is a program of its own in the bundle. */
import { parentPort, workerData } from "node:worker_threads";
import type { LeaseId } from "../../base/brand.js";
import { nodeClock } from "../../server/process/node-clock.js";
import { threadCollector } from "../../server/process/thread-garbage.js";
import { DnsAnswerer } from "./answerer.js";
import { responseCodeOf } from "./message.js";
import type { Problem } from "./problem-reports.js";
import { changeBytes, type FeedMessage } from "./records.js";
import type { DnsSettings } from "./settings.js";
import { type Answerer, listen } from "./sockets.js";

export type DnsWorkerData = DnsSettings & { readonly containerBytes: number };

export type ToDnsWorker =
  | FeedMessage
  | { readonly kind: "serving"; readonly isServing: boolean }
  | { readonly kind: "lease"; readonly lease: LeaseId; readonly leftSeconds: number };

export type FromDnsWorker =
  | { readonly kind: "listening" }
  | { readonly kind: "refused"; readonly error: object }
  | { readonly kind: "applied"; readonly bytes: number; readonly recordBytes: number }
  /** Numbers of answers since the last such message, by response code. */
  | { readonly kind: "answered"; readonly counts: ReadonlyMap<number, number> }
  | { readonly kind: "problem"; readonly problem: Problem }
  | { readonly kind: "askLeases"; readonly leases: readonly LeaseId[] };

/** Much shorter than the time between two scrapes of the metrics. */
const countEveryMs = 1_000;
/** Long answers leave about a megabyte of garbage in this time. */
const lookEveryMs = 10;

const port = parentPort!;
const config = workerData as DnsWorkerData;
const send = (message: FromDnsWorker): void => port.postMessage(message);
const answerer = new DnsAnswerer(config, {
  clock: nodeClock,
  report: (problem) => send({ kind: "problem", problem }),
  askLeases: (leases) => send({ kind: "askLeases", leases }),
});

const collectIfDue = threadCollector(config.containerBytes, () => answerer.records.bytes);

port.on("message", (message: ToDnsWorker) => {
  if (message.kind === "lease") {
    answerer.learnLease(message.lease, message.leftSeconds);
    return;
  }
  if (message.kind === "serving") {
    answerer.learnServing(message.isServing);
    return;
  }
  answerer.apply(message);
  collectIfDue();
  if (message.kind === "changes")
    send({ kind: "applied", bytes: changeBytes(message.changes), recordBytes: answerer.records.bytes });
});

const answered = new Map<number, number>();
let nextLookMs = 0;
const answer: Answerer = (message, options) => {
  const reply = answerer.answer(message, options);
  if (reply !== undefined) {
    const code = responseCodeOf(reply);
    answered.set(code, (answered.get(code) ?? 0) + 1);
  }
  // No timer runs while the queries of one connection are answered.
  if (nodeClock.monotonicMs() >= nextLookMs) {
    collectIfDue();
    nextLookMs = nodeClock.monotonicMs() + lookEveryMs;
  }
  return reply;
};
nodeClock.every(countEveryMs, () => {
  if (answered.size > 0) send({ kind: "answered", counts: answered });
  answered.clear();
});

try {
  for (const address of config.listen) await listen(address, answer);
  send({ kind: "listening" });
} catch (error) {
  // A copy of an error between threads lacks the address.
  send({ kind: "refused", error: { ...(error as Error), message: (error as Error).message } });
}
