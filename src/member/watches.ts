/** Runs the watch hub beside a member: after each turn of the core, and in steps while watches catch up. */
import { limits } from "../base/limits.js";
import { WatchHub } from "../core/mvcc/watch/watch-hub.js";
import type { PartContext } from "./context.js";
import { News } from "./news.js";
import type { StoreKeeper } from "./store/store-keeper.js";

/** Events of one revision that take more than this part of the heap are read from the store while they are sent. */
const keptHeapPart = 1 / 16;

export function openWatchHub(
  deps: PartContext<"core" | "driver" | "flush" | "memory"> & { readonly keeper: StoreKeeper },
): WatchHub {
  const { core, driver, keeper, memory } = deps;
  const eventBytesMax = memory.limits.heapLimitBytes * keptHeapPart;
  let isScheduled = false;
  const hub: WatchHub = new WatchHub({
    source: () => ({
      store: core.state.mvcc,
      history: keeper.store,
      readable: keeper.readable,
      eventBytesMax,
      shares: memory.shares,
      pool: memory.pool,
    }),
    wake: () => {
      if (isScheduled) return;
      isScheduled = true;
      setImmediate(() => {
        isScheduled = false;
        driver.guard(() => hub.catchUp());
      });
    },
  });
  deliverEvents(hub, deps);
  return hub;
}

/**
 * Delivers the events of each turn, before anything else can change the store.
 *
 * The events of few watches are sent before the answers, because a client waits for them. Otherwise the time from a put to its event
 * doubles (6.8 to 12.7 ms on a busy machine). With many watches the answers go first, so that the writers can prepare
 * their next requests meanwhile. Ten writers to a key with 1,000 watches then make 570,000 events a second, not 450,000.
 */
export function deliverEvents(hub: WatchHub, { driver, flush }: PartContext<"driver" | "flush">): void {
  let areMany = false;
  driver.on("early events", News.State, () => {
    areMany = hub.fanOut > limits.watchesServedFirstMax;
    if (areMany) return;
    hub.deliver();
    if (hub.fanOut > 0) flush();
  });
  driver.on("late events", News.State, () => {
    if (!areMany) return;
    flush();
    hub.deliver();
  });
}
