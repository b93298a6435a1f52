/** The reboot lock for programs that reboot their machine, or others. It shares its slots and its rules with FleetLock and `quorate reboot`. */
import { shell } from "../../../base/text/printed-text.js";
import { pause } from "../../../base/timers.js";
import { cancelRequest, type LockSite, requestSlot, returnSlot, takeSlotAway } from "../../../fleet/lock.js";
import { thisMachine, timestampMs } from "../../../fleet/machine-ids.js";
import { ConflictError } from "../../../fleet/reboot-store.js";
import { defaultGroup, type Group, readGroup, readGroups } from "../../../fleet/rules/group.js";
import { isMachineName } from "../../../fleet/rules/identity.js";
import { mayRunMember } from "../../../fleet/rules/quorum.js";
import { detailed } from "../../../fleet/rules/reboot.js";
import { airlockPrefix, type Pair, RebootDataError } from "../../../fleet/rules/semaphore.js";
import { checkOptions } from "../../check-options.js";
import { canceledBy, GrpcCode, unsentError } from "../../errors.js";
import type { CallOptions, QuorateClient } from "../../index.js";
import { isTransient } from "../../retry.js";
import { RecipeError } from "../recipe-error.js";
import { withWaitLimit } from "../wait-limit.js";
import { clusterStore } from "./cluster-store.js";
import { machineNamed } from "./machine-names.js";
import { type ClientAt, votersOf } from "./voters.js";

export interface RebootLockOptions {
  /** Default: "default", which always exists. `quorate reboot group set` creates others. */
  readonly group?: string | undefined;
  /** The machine's id, or the host name of one that has services. Default: this machine, as for `Services.register`. */
  readonly machine?: string | undefined;
  /** @internal A command asks the members at the URLs that they advertise. */
  readonly clientAt?: ClientAt | undefined;
}

/** `timeoutMs` has no default. If it or `signal` ends a drain, the machine's instances return. */
export interface RebootOptions extends CallOptions {
  /** Overrides rules, which the group's history records. "times" are its windows and its pause. */
  readonly ignore?: readonly ("times" | "services" | "quorum")[] | undefined;
  /** Called with what the machine waits for, whenever that is of another kind. */
  readonly onWait?: ((reason: string) => void) | undefined;
  /** Called if other machines have services, but none has the name in `machine`. It may be misspelled, and then nothing drains. */
  readonly onWarning?: ((warning: Error) => void) | undefined;
}

export type RebootAnswer =
  { readonly mayReboot: true } | { readonly mayReboot: false; readonly reason: string };

/** A group in which the machine had a slot. */
export interface RebootReturn {
  readonly group: string;
  /** The services that are not healthy yet, with the reasons. Without `force`, the slot is free as soon as they are. */
  readonly awaited: readonly string[];
}

/** The pause between two attempts of `lock`. */
export const askMs = 5_000;

interface Wait {
  readonly reason: string;
  readonly text: string;
  readonly detail?: string | undefined;
}

/**
 * Lets one machine reboot when its group has a slot, and the store and the services can spare it.
 *
 *     const reboots = new RebootLock(client);
 *     await reboots.unlock(); // At each start.
 *     await reboots.lock();   // Its instances have left discovery.
 *
 * Errors of each call: `RecipeError` bad-name for an unknown group or an ambiguous host name, and bad-data for a damaged key;
 * `QuorateClientError`.
 */
export class RebootLock {
  /** Errors: `RecipeError` bad-name. */
  constructor(
    private readonly client: QuorateClient,
    private readonly options: RebootLockOptions = {},
  ) {
    checkOptions(options);
    for (const name of [options.group, options.machine])
      if (name !== undefined && !(typeof name === "string" && isMachineName(name)))
        throw new RecipeError("bad-name", "a group and a machine need a name of 1 to 256 characters");
  }

  /** Resolves when the machine may reboot. It waits through outages of the store. A machine that has a slot may ask again. */
  lock(options: RebootOptions = {}): Promise<void> {
    return this.asking(options, async (ask, tell, signal) => {
      for (;;) {
        const wait = await ask().catch((error: unknown): Wait => {
          // A machine may wait for a night, in which members restart.
          if (!isTransient(error, "long-command") && !(error instanceof ConflictError)) throw error;
          return { reason: "no answer", text: (error as Error).message };
        });
        if (wait === undefined) return;
        tell(wait);
        await pause(askMs, signal);
        if (signal?.aborted) throw canceledBy(signal);
      }
    });
  }

  /** Asks once. It waits only for the drain. */
  tryLock(options: RebootOptions = {}): Promise<RebootAnswer> {
    return this.asking(options, async (ask) => {
      const wait = await ask();
      return wait === undefined ? { mayReboot: true } : { mayReboot: false, reason: detailed(wait) };
    });
  }

  /**
   * Reports that the machine has started, in all groups. Its slot is free as soon as its instances are healthy again, or with `force` at once.
   * It is no error if it has none.
   */
  unlock(
    options: CallOptions & { readonly force?: boolean | undefined } = {},
  ): Promise<readonly RebootReturn[]> {
    return calling(options, async (call) => {
      const machine = await this.machine(call);
      const store = clusterStore(this.client, call);
      const returns: RebootReturn[] = [];
      for (const { name, semaphore, waiters } of readGroups(await store.read(airlockPrefix)).groups) {
        const isHolder = semaphore.holders.includes(machine);
        if (!isHolder && !waiters.some(({ id }) => id === machine)) continue;
        const { shortfalls } = await (options.force ? takeSlotAway : returnSlot)(
          this.site(name, call),
          machine,
        );
        if (isHolder) returns.push({ group: name, awaited: shortfalls.map(detailed) });
      }
      return returns;
    });
  }

  private async asking<Result>(
    options: RebootOptions,
    work: (
      ask: () => Promise<Wait | undefined>,
      tell: (wait: Wait) => void,
      signal?: AbortSignal,
    ) => Promise<Result>,
  ): Promise<Result> {
    const { group = defaultGroup } = this.options;
    const { ignore: ignores = [], onWait } = options;
    if (!Array.isArray(ignores) || !ignores.every((rule) => ["times", "services", "quorum"].includes(rule)))
      throw unsentError(GrpcCode.InvalidArgument, 'ignore is a list of "times", "services" and "quorum"');
    let shown = "";
    const tell = (wait: Wait): void => {
      if (wait.reason !== shown) onWait?.(detailed(wait));
      shown = wait.reason;
    };
    return calling(options, async (call) => {
      let machine: string | undefined;
      const ask = async (): Promise<Wait | undefined> => {
        machine ??= await this.machine(call, options.onWarning);
        return requestSlot(this.site(group, call), {
          machine,
          ignores,
          onPlan: ({ next }) =>
            next === "drain" && tell({ reason: next, text: "its instances leave discovery" }),
        });
      };
      try {
        return await work(ask, tell, call.signal);
      } catch (error) {
        // If this fails too, the drain ends with its lease.
        if (machine !== undefined && call.signal?.aborted)
          await cancelRequest(this.site(group, { headers: call.headers }), machine).catch(() => {});
        throw error;
      }
    });
  }

  private async machine(call: CallOptions, onWarning?: RebootOptions["onWarning"]): Promise<string> {
    const { client } = this;
    const { machine: name } = this.options;
    if (name === undefined) return thisMachine();
    const voters = () => votersOf(client, { matter: () => false, call });
    const machine = await machineNamed(name, clusterStore(client, call), voters);
    if (machine === undefined) onWarning?.(new Error(`no service is registered on a machine named ${name}`));
    return machine ?? name;
  }

  private site(name: string, call: CallOptions): LockSite {
    const { client, options } = this;
    return {
      store: clusterStore(client, call),
      group: (pairs) => groupNamed(name, pairs),
      nowMs: timestampMs,
      // A client sees the machines only for a moment, so it takes no slot away.
      heldForMs: () => 0,
      voters: (machine, pairs) =>
        votersOf(client, {
          matter: (voters) => mayRunMember(machine, voters, pairs),
          clientAt: options.clientAt,
          call,
        }),
      async pause(ms) {
        await pause(ms, call.signal);
        if (call.signal?.aborted) throw canceledBy(call.signal);
      },
    };
  }
}

/** Errors: `RecipeError` bad-name if there is no such group; RebootDataError. */
export function groupNamed(name: string, pairs: readonly Pair[]): Group {
  const group = readGroup(name, pairs, undefined);
  if (group !== undefined) return group;
  const advice = shell`create it with: quorate reboot group set ${name} --slots 1`;
  throw new RecipeError("bad-name", `there is no group ${JSON.stringify(name)}; ${advice}`);
}

/** Gives all requests of `work` one time limit, and its errors their public classes. */
async function calling<Result>(
  options: CallOptions,
  work: (call: CallOptions) => Promise<Result>,
): Promise<Result> {
  checkOptions(options);
  try {
    return await withWaitLimit(options, (signal) => work({ signal, headers: options.headers }));
  } catch (error) {
    if (error instanceof RebootDataError) throw new RecipeError("bad-data", error.message);
    throw error instanceof ConflictError ? unsentError(GrpcCode.Unavailable, error.message) : error;
  }
}
