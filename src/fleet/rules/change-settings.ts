/** Changes of groups by people. */

import { type Change, changeSlots } from "./change.js";
import { type Group, type GroupSettings, settingsKey } from "./group.js";
import { airlockKey, type Pair } from "./semaphore.js";

export function changeSettings(
  group: Group,
  settings: GroupSettings,
  pairs: readonly Pair[],
  nowMs: number,
): Change {
  const key = settingsKey(group.name);
  const modRevision = pairs.find((pair) => pair.key === key)?.modRevision ?? 0;
  const slots = settings.slots ?? group.semaphore.slots;
  const isNew = slots !== group.storedSlots;
  const { unchanged, writes } = isNew ? changeSlots(group, slots, nowMs) : { unchanged: [], writes: [] };
  return {
    unchanged: [...unchanged, { key, modRevision }],
    writes: [...writes, { key, value: JSON.stringify(settings) }],
  };
}

/** Takes the group away from its machines. None of them may hold a slot. Afterwards delete its folder. */
export function deleteGroup({ name, semaphoreRevision: modRevision }: Group): Change {
  const key = airlockKey(name);
  return { unchanged: [{ key, modRevision }], writes: [{ key, value: undefined }] };
}
