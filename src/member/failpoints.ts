/**
 * etcd's failpoints around raft. They wrap the ports of raft-output.ts, which knows nothing of them. A failpoint that is not set adds
 * no promise to a write.
 *
 * In etcd, one loop ticks, sends and saves. So a sleep before or after a save pauses the driver too.
 */
import { type FailpointName, failpoints, sleepAt } from "../base/etcd/failpoint.js";
import type { PartContext } from "./context.js";
import { News } from "./news.js";
import type { OutputPorts } from "./raft-output.js";

type Completion = Promise<void> | undefined;

export function withFailpoints(ports: OutputPorts & PartContext<"core" | "driver">): OutputPorts {
  const { core, driver, log, peers, snapshots } = ports;
  let sleep: Completion;

  const pauseAt = (name: FailpointName): Completion => {
    const over = sleepAt(name);
    if (over === undefined) return undefined;
    driver.pauseUntil(over);
    sleep = over.then(() => {
      sleep = undefined;
    });
    return sleep;
  };
  const beforeSend = (): void => {
    if (core.raft.state.role === "leader") failpoints.raftBeforeLeaderSend?.();
    else failpoints.raftBeforeFollowerSend?.();
  };
  const beforeAdvance = (): undefined => void failpoints.raftBeforeAdvance?.();
  const afterSave = (): Completion => after(pauseAt("raftAfterSave"), beforeAdvance);
  const append: OutputPorts["log"]["append"] = (appends, options) => {
    const isSet = (failpoints.raftAfterSave ?? failpoints.raftBeforeAdvance) !== undefined;
    const written = log.append(appends, options);
    return isSet ? after(written, afterSave) : written;
  };

  // etcd passes both whenever raft wants to send or to save. Its tests stop a quiet leader at its next heartbeat in this way.
  driver.on("save", News.Messages | News.Appends, ({ messages }) => {
    if (messages.length === 0) beforeSend();
    if (failpoints.raftBeforeSave !== undefined) pauseAt("raftBeforeSave");
  });

  return {
    peers: {
      send: (messages) => {
        beforeSend();
        peers.send(messages);
      },
    },
    log: {
      get isSyncing() {
        return sleep === undefined && log.isSyncing;
      },
      get wasSingleCall() {
        return log.wasSingleCall;
      },
      append: (appends, options) =>
        sleep === undefined ? append(appends, options) : sleep.then(() => append(appends, options)),
      // Only a snapshot from the leader comes here, not a compaction of the own log.
      release: async () => {
        failpoints.raftAfterSaveSnap?.();
        await log.release();
        await sleepAt("raftAfterWALRelease");
      },
    },
    snapshots: {
      install: async (index) => {
        await after(sleepAt("raftBeforeApplySnap"), () => snapshots.install(index));
        await sleepAt("raftAfterApplySnap");
        await sleepAt("raftBeforeSaveSnap");
      },
    },
  };
}

/** Runs `next` when `first` has resolved, and at once without it. */
function after(first: Completion, next: () => Completion): Completion {
  return first === undefined ? next() : first.then(next);
}

/** Keeps committed entries from being applied while a failpoint sleeps. Raft continues, as in etcd. */
export class ApplyPause {
  private state: "none" | "sleeping" | "over" = "none";
  private readonly listeners: (() => void)[] = [];

  /** Calls `listener` whenever a sleep is over. The core then needs a turn. */
  onEnd(listener: () => void): void {
    this.listeners.push(listener);
  }

  /** True if the next page of entries may be applied. Call it once for each page. */
  readonly mayApply = (): boolean => {
    if (this.state === "sleeping") return false;
    if (this.state === "over") {
      this.state = "none";
      return true;
    }
    const sleep = sleepAt("beforeApplyOneEntryNormal");
    if (sleep === undefined) return true;
    this.state = "sleeping";
    void sleep.then(() => {
      this.state = "over";
      for (const listener of this.listeners) listener();
    });
    return false;
  };
}
