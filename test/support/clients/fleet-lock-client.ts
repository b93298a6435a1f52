/** A machine as Zincati drives it: it asks again after a refusal, an error or a lost answer, and it forgets all when it reboots. */
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { openPost } from "./http-post.js";

export interface FleetLockAnswer {
  readonly status: number;
  /** Of a refusal; "" for a success. */
  readonly kind: string;
  readonly value: string;
}

export type FleetLockCall = "pre-reboot" | "steady-state";

/** Sends one request. `base` is the URL before /v1. Rejects if the connection breaks, or after `timeoutMs`. */
export async function fleetLock(
  base: string,
  call: FleetLockCall,
  { id, group }: { readonly id: string; readonly group: string },
  timeoutMs = 60_000,
): Promise<FleetLockAnswer> {
  const body = JSON.stringify({ client_params: { id, group } });
  const options = { headers: { "fleet-lock-protocol": "true" }, signal: AbortSignal.timeout(timeoutMs) };
  const response = await openPost(`${base}/v1/${call}`, body, options);
  const answer = await text(response);
  const status = response.statusCode!;
  return { status, ...(status === 200 ? { kind: "", value: "" } : (JSON.parse(answer) as FleetLockAnswer)) };
}

interface MachineOptions {
  readonly id: string;
  readonly group: string;
  /** Returns the URL for the next request, as a load balancer would. */
  readonly base: () => string;
  /** Pause before it asks again. */
  readonly askMs: number;
  /** After this time without an answer, it asks again. */
  readonly timeoutMs: number;
  /** Ends the machine's requests with an error. */
  readonly signal: AbortSignal;
}

/** Asks until the machine may reboot, runs `reboot`, and reports until the lock knows that it is back. Returns the failures. */
export async function rebootOnce(options: MachineOptions, reboot: () => Promise<void>): Promise<number> {
  const failures = await callUntilDone(options, "pre-reboot");
  // The first answer may have been lost, and a restarted Zincati asks again.
  const repeated = await callUntilDone(options, "pre-reboot");
  await reboot();
  return failures + repeated + (await callUntilDone(options, "steady-state"));
}

async function callUntilDone(options: MachineOptions, call: FleetLockCall): Promise<number> {
  for (let failures = 0; ; failures++) {
    options.signal.throwIfAborted();
    const answer = await fleetLock(options.base(), call, options, options.timeoutMs).catch(() => undefined);
    if (answer?.status === 200) return failures;
    if (answer?.status === 400) throw new Error(`${call}: ${answer.kind}: ${answer.value}`);
    await delay(options.askMs * (0.5 + Math.random()));
  }
}
