/** The second site, and the check that it drops no write without a trace. */
import { givenUpFolder } from "../../../src/server/data-dir/diverged-writes-file.js";
import { Violation } from "../checks/violation.js";
import { listed } from "./copies.js";
import { Site } from "./site.js";
import { Folder } from "./system/volume.js";
import type { World } from "./world.js";

/** Undefined if the setup has no standby. */
export function startStandby(primary: Site, world: World): Site | undefined {
  const { setup } = world.options;
  if (setup !== "standby" && setup !== "directoryStandby") return undefined;
  const flags = [`--standby-of=${setup === "standby" ? primary.endpoints : "/backups"}`];
  const standby = new Site(world, "s", primary.namespace, { subnet: "10.1.0", members: 1, flags });
  standby.start();
  keepChecking(standby, world).catch(world.violated);
  return standby;
}

/** The files would not show such a loss: after a resync, the log still has the bytes of writes that nothing can replay. */
async function keepChecking(standby: Site, world: World): Promise<never> {
  const { copies } = world;
  const host = standby.hosts[0]!;
  let before: readonly string[] = [];
  for (;;) {
    await world.pause(2);
    const keys = (await standby.read(host, { serializable: true })) ?? before;
    const kept = new Set([...keys, ...copies.in(host.volume.get(givenUpFolder) ?? new Folder())]);
    const lost = before.filter((key) => copies.owed.has(key) && !kept.has(key));
    if (lost.length > 0) throw new Violation("standby's copy", `${host.label} has dropped ${listed(lost)}`);
    before = keys;
  }
}
