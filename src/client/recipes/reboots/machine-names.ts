/** People name a machine by its host name or by its member, and its instances name it by its id. */
import { isZincatiId } from "../../../fleet/machine-ids.js";
import type { RebootStore } from "../../../fleet/reboot-store.js";
import { readGroups } from "../../../fleet/rules/group.js";
import { machineId, type Voter } from "../../../fleet/rules/quorum.js";
import { airlockPrefix } from "../../../fleet/rules/semaphore.js";
import { allInstances, instancesOn } from "../../../fleet/survey.js";
import { RecipeError } from "../recipe-error.js";

/**
 * Returns the name that the instances of the machine use, or `name` if it needs none. Undefined if only other machines have instances.
 * Only a host name needs the records of all instances.
 * Errors: `RecipeError` bad-name if several machines have that host name; those of the store.
 */
export async function machineNamed(
  name: string,
  store: RebootStore,
  voters: () => Promise<readonly Voter[]>,
): Promise<string | undefined> {
  if (isZincatiId(name)) return name;
  const pairs = await store.read(airlockPrefix);
  const { groups } = readGroups(pairs);
  if (groups.some(({ semaphore }) => semaphore.holders.includes(name))) return name;
  if ((await instancesOn(store, name)).length > 0) return name;
  // A machine that is down has only the record of its reboot.
  const known = [...groups.flatMap(({ reboots }) => reboots), ...(await allInstances(store))];
  const machines = new Set(known.filter(({ hostName }) => hostName === name).map(({ machine }) => machine));
  if (machines.size > 1) {
    const text = `${machines.size} machines have the host name ${JSON.stringify(name)}; name one by its id, which "service list -w json" shows`;
    throw new RecipeError("bad-name", text);
  }
  if (machines.size === 1 || known.length === 0) return [...machines][0] ?? name;
  const member = (await voters()).find((voter) => voter.name === name);
  const id = member && machineId(member, pairs);
  return known.find(({ machine }) => machine === id)?.machine ?? (member && name);
}
