/** One run with clients of etcd: the cluster is lost again and again, and returns without the last writes, which the clients have seen. */
import type { Recovery } from "../options.js";
import { type Manifest, Site } from "../site.js";
import { Namespace } from "../system/net.js";
import type { World } from "../world.js";
import { Applications } from "./applications.js";
import { Recoveries } from "./recoveries.js";
import { Store, timeoutMs } from "./store.js";

/** With one lost write, a recipe resumes at the first revision of the gap, as does a cache that has not seen it. */
const lostWrites = [0, 1, 1, 1, 2, 12];

export async function liveThroughTimelines(world: World, manifest: Manifest): Promise<void> {
  const { options, dice, trace } = world;
  const flags = [...manifest.flags, ...dice.pick([[], ["--watch-progress-notify-interval=2s"]])];
  const store = new Store(world, new Site(world, "a", new Namespace(), { ...manifest, flags }));
  const recoveries = new Recoveries(world, store);
  store.primary.start();
  await recoveries.served(store.primary);
  const applications = new Applications(world, store);
  await applications.write(dice.below(10));
  for (const recovery of options.faults) {
    if (dice.chance(0.7)) await applications.campaign();
    const recover = await recoveries.save(recovery as Recovery);
    if (dice.chance(0.7)) applications.cutOffCache();
    const lost = dice.pick(lostWrites);
    trace.event(`RECOVERY ${recovery}, after ${lost} more writes`);
    await applications.write(lost);
    for (let elections = dice.pick([0, 1, 4]); elections > 0; elections--) await electAgain(store);
    store.primary.stop();
    // Until the calls that are under way have failed.
    await world.pause(timeoutMs / 1_000 + dice.exponential(3));
    await recover();
    await recoveries.served(store.primary);
    // Otherwise the next timeline follows an empty one, and a cache may miss both.
    if (dice.chance(0.2)) continue;
    await applications.checkCopies();
    await applications.endElection();
    await applications.write(dice.below(5));
  }
  await applications.endElection();
  await applications.checkCopies();
}

/** Clients see a term that the saved state does not know. */
async function electAgain(store: Store): Promise<void> {
  for (const host of store.primary.hosts) host.crash();
  await store.insist((kv) => kv.get("any", { timeoutMs }));
}
