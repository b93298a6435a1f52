/**
 * An instance of a service in the store: its entries while it is healthy, and its record all the time. One loop compares what should be there
 * with what is there. It runs after each check, when its machine drains, after a lost lease, and when somebody else changes a key.
 */
import { onAbort } from "../../base/async/on-abort.js";
import { hostNameOf, thisMachine } from "../../fleet/machine-ids.js";
import { isMachineName } from "../../fleet/rules/identity.js";
import { instanceKey } from "../../fleet/rules/instances.js";
import { ClosedError, canceledBy, GrpcCode, unsentError } from "../errors.js";
import type { CallOptions, KeptLease, QuorateClient } from "../index.js";
import { isTransient } from "../retry.js";
import { Wakeup } from "../wakeup.js";
import { type CheckOptions, HealthCheck } from "./health-check.js";
import { RecordKeeper } from "./instance-record.js";
import { KeptKeys, retryPauseMs } from "./kept-keys.js";
import { MachineDrain } from "./machine-drain.js";
import type { ServiceDetails } from "./service-entries.js";
import type { EntryDetails } from "./service-formats.js";

/** An entry outlives a crashed process by this long. Most resolvers then try the next address anyway. */
export const ttlSecondsDefault = 10;

/** `timeoutMs` and `signal` limit only the first check and the first write. */
export interface RegisterOptions extends ServiceDetails, CheckOptions, CallOptions {
  /** Seconds after which the entry disappears if this process dies or loses its connection. Default: 10. */
  readonly ttlSeconds?: number | undefined;
  /** The name under which this machine asks for a reboot. Default: Zincati's id, from /etc/machine-id, or else the host name. */
  readonly machine?: string | undefined;
  /** This machine reboots only while the service has this many healthy instances on others. Default: 1. */
  readonly minHealthy?: number | undefined;
  /**
   * Called with undefined when the entry was written, and with the reason when it was taken back, was lost,
   * or cannot be written. The same reason is not reported twice in a row.
   */
  readonly onChange?: ((problem: Error | undefined) => void) | undefined;
  /** Called if the store refuses what lists and reboots need beside the entry. Readers still get it. Default: `process.emitWarning`. */
  readonly onWarning?: ((warning: Error) => void) | undefined;
}

/** The options with the TTL that also stands in the entries. */
type SettledOptions = RegisterOptions & EntryDetails;

interface NewInstance {
  readonly service: string;
  readonly address: string;
  readonly entries: readonly (readonly [key: string, value: string])[];
}

const drainText = "its machine is about to reboot";

/** An entry that is kept alive. `close()`, or the end of an `await using` block, takes it back. */
export class Registration implements AsyncDisposable {
  private readonly closing = new AbortController();
  private readonly health: HealthCheck;
  private readonly drain: MachineDrain;
  private readonly entries: KeptKeys;
  private readonly record: RecordKeeper;
  private lease: KeptLease | undefined;
  private reported: string | undefined;
  private work: Promise<unknown> = Promise.resolve();
  /** Something has happened since the loop last looked. */
  private isDue = false;
  private readonly due = new Wakeup();

  private constructor(
    private readonly client: QuorateClient,
    private readonly instance: NewInstance,
    private readonly options: SettledOptions,
  ) {
    const {
      machine = thisMachine(),
      minHealthy = 1,
      onWarning = (one) => process.emitWarning(one.message),
    } = options;
    const { service, address, entries } = instance;
    const onChange = (): void => this.wake();
    let hasWarned = false;
    const warn = (cause: Error): void => {
      const text = `${service} at ${address} is not listed while unhealthy, or not safe from reboots: ${cause.message}`;
      if (!hasWarned) onWarning(new Error(text, { cause }));
      hasWarned = true;
    };
    this.health = new HealthCheck(options, this.closing.signal);
    this.drain = new MachineDrain(client, machine, { onChange, onDenied: warn });
    this.entries = new KeptKeys(
      client,
      entries.map(([key]) => key),
      onChange,
    );
    const recordKey = instanceKey(service.toWellFormed(), machine, address);
    this.record = new RecordKeeper(
      new KeptKeys(client, [recordKey], onChange),
      { hostName: hostNameOf(machine), minimum: minHealthy },
      warn,
    );
  }

  /** Resolves after the first check and the first write. That write may fail unless the service is healthy. */
  static async open(
    client: QuorateClient,
    instance: NewInstance,
    options: SettledOptions,
    signal: AbortSignal | undefined,
  ): Promise<Registration> {
    checkRegisterOptions(options);
    const registration = new Registration(client, instance, options);
    const { closing, health } = registration;
    try {
      using _ = { [Symbol.dispose]: onAbort(signal, () => closing.abort(signal?.reason)) };
      await health.run();
      await registration.adjust().catch((error: unknown) => {
        if (health.problem === undefined && !registration.isAnnounced) throw error;
        registration.wake();
      });
      if (closing.signal.aborted) throw canceledBy(signal);
    } catch (error) {
      await registration.close();
      throw error;
    }
    registration.work = Promise.all([registration.keep(), health.repeat(() => registration.wake())]);
    return registration;
  }

  /** True while the entry is in the store, as far as this process knows. */
  get isAnnounced(): boolean {
    return this.entries.have(this.values);
  }

  /** Takes the entry back. If the store cannot be reached, the entry disappears after its TTL. */
  async close(): Promise<void> {
    this.closing.abort();
    await this.work;
    this.entries.forget();
    await this.dropLease();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private get values(): readonly string[] {
    return this.instance.entries.map(([, value]) => value);
  }

  private wake(): void {
    this.isDue = true;
    this.due.wake();
  }

  private async keep(): Promise<void> {
    const { signal } = this.closing;
    for (let isRetry = false; ;) {
      if (!this.isDue) await this.due.wait(isRetry ? retryPauseMs : Infinity, signal);
      this.isDue = false;
      if (signal.aborted) return;
      const loss = this.lease?.lost.aborted ? (this.lease.lost.reason as Error) : this.entries.change;
      if (loss !== undefined && this.health.problem === undefined) this.report(loss);
      try {
        await this.adjust();
        isRetry = false;
      } catch (error) {
        if (signal.aborted) return;
        if (!this.isAnnounced) this.report(this.health.problem ?? (error as Error));
        // Nothing can be written through a client that was closed.
        if (error instanceof ClosedError) return this.closing.abort();
        isRetry = true;
      }
    }
  }

  /** The record follows the entries, because a machine is told to reboot when its records say that the entries are gone. */
  private async adjust(): Promise<void> {
    const { signal } = this.closing;
    if (signal.aborted) return;
    const { problem, cause } = this.health;
    if (problem !== undefined) await this.withdraw(problem);
    await this.drain.start(signal);
    const isDraining = problem === undefined && this.drain.isOn;
    if (isDraining) await this.withdraw(new Error(drainText));
    else if (problem === undefined && !this.isAnnounced) {
      await this.entries.write(this.values, await this.ownLease(), signal);
      this.report(undefined);
    }
    const state = problem !== undefined ? "unhealthy" : isDraining ? "draining" : "healthy";
    const reason = isDraining ? drainText : ((cause ?? problem)?.message ?? "");
    await this.record.update({ state, reason }, await this.ownLease(), signal);
  }

  /** If the entries cannot be deleted, or a write of them may still arrive, they end with their lease. */
  private async withdraw(why: Error): Promise<void> {
    const mayReturn = this.entries.isInDoubt;
    try {
      await this.entries.remove(this.closing.signal);
      if (mayReturn) await this.dropLease();
    } catch (error) {
      await this.dropLease();
      if (isTransient(error, "stream")) throw error;
      this.entries.forget();
    } finally {
      this.report(why);
    }
  }

  private async ownLease(): Promise<KeptLease> {
    if (this.lease?.lost.aborted === false) return this.lease;
    const { ttlSeconds } = this.options;
    this.lease = undefined;
    const lease = await this.client.leases.keep(ttlSeconds, { signal: this.closing.signal });
    lease.lost.addEventListener("abort", () => lease === this.lease && this.wake());
    this.lease = lease;
    return lease;
  }

  private async dropLease(): Promise<void> {
    const { lease } = this;
    this.lease = undefined;
    this.record.keys.forget();
    await lease?.[Symbol.asyncDispose]();
  }

  private report(problem: Error | undefined): void {
    const text = problem?.message ?? "";
    if (text === this.reported) return;
    this.reported = text;
    this.options.onChange?.(problem);
  }
}

/** Errors: `QuorateClientError` InvalidArgument. */
function checkRegisterOptions(options: RegisterOptions): void {
  const refuse = (text: string): never => {
    throw unsentError(GrpcCode.InvalidArgument, text);
  };
  for (const [name, least] of [
    ["checkFailures", 1],
    ["checkPasses", 1],
    ["minHealthy", 0],
  ] as const) {
    const value = options[name] ?? least;
    if (!Number.isSafeInteger(value) || value < least)
      refuse(`${name} must be a whole number from ${least} on`);
  }
  const { machine } = options;
  if (machine !== undefined && !(typeof machine === "string" && isMachineName(machine)))
    refuse("machine must be a name of 1 to 256 characters");
}
