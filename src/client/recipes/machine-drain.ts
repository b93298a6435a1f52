/** Tells a registrar when its machine is about to reboot. fleet/rules/reboot.ts has the protocol. */
import { utf8Text } from "../../base/bytes.js";
import { pause } from "../../base/timers.js";
import { drainKey } from "../../fleet/rules/reboot.js";
import { ClosedError, isDenied } from "../errors.js";
import type { QuorateClient } from "../index.js";
import { namingKeys } from "./denied-keys.js";
import { follow } from "./follow.js";
import { retryPauseMs } from "./kept-keys.js";

interface DrainListener {
  onChange(): void;
  /** The drain cannot be read, so it is ignored. */
  onDenied(error: Error): void;
}

export class MachineDrain {
  isOn = false;
  private isStarted = false;
  private readonly key: string;

  constructor(
    private readonly client: QuorateClient,
    machine: string,
    private readonly listener: DrainListener,
  ) {
    this.key = drainKey(machine);
  }

  /** Reads the drain, and then follows it until `signal` is aborted. Later calls do nothing. Errors: `QuorateClientError`. */
  async start(signal: AbortSignal): Promise<void> {
    if (this.isStarted) return;
    try {
      const [drain] = (await namingKeys("read", [this.key], this.client.kv.get(this.key, { signal }))).kvs;
      // A registrar that starts after the machine was told to reboot has started with the machine.
      const over =
        drain !== undefined && utf8Text(drain.value) === "rebooting" ? drain.modRevision : undefined;
      this.isOn = drain !== undefined && over === undefined;
      void this.follow(over, signal);
    } catch (error) {
      if (!isDenied(error)) throw error;
      this.listener.onDenied(error as Error);
    }
    this.isStarted = true;
  }

  private async follow(over: bigint | undefined, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        for await (const { store } of follow(this.client, this.key, { signal })) {
          const revision = store.all()[0]?.pair.revision;
          this.set(revision !== undefined && revision !== over);
        }
      } catch (error) {
        // Nobody would see the end of the drain.
        this.set(false);
        if (isDenied(error)) return this.listener.onDenied(error as Error);
        if (error instanceof ClosedError) return;
      }
      await pause(retryPauseMs, signal);
    }
  }

  private set(isOn: boolean): void {
    this.isOn = isOn;
    this.listener.onChange();
  }
}
