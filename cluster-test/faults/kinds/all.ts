/** All kinds of faults. A kind that stands here twice is drawn twice as often. */

import { renewCertificate, replaceAuthority, shortCertificate } from "./certificates.js";
import { clockJump } from "./clocks.js";
import { cutOff, stalledDisk, starved } from "./degraded.js";
import { emptyDisk, failedWrites, fullDisk, powerLoss, powerLossAll, slowDisk } from "./disks.js";
import { flood } from "./flood.js";
import type { FaultKind } from "./kind.js";
import { cut, slowNetwork } from "./network.js";
import { oneMoreMember } from "./one-more-member.js";
import { kill, killAll, pause, pauseLeader } from "./processes.js";
import { replace } from "./replace.js";
import { upgrade } from "./restarts.js";
import { restore } from "./restore.js";
import { compact, defragment, moveLeader, snapshot } from "./upkeep.js";
import { changePasswords, exchangeTokenKey } from "./users.js";
import { wipe, wipeLeader } from "./wipe.js";

/** The kinds that stop members. Each bout begins with one of them, because most errors need that. */
export const stoppingKinds: readonly FaultKind[] = [
  kill,
  kill,
  pause,
  pause,
  pauseLeader,
  pauseLeader,
  replace,
  killAll,
  exchangeTokenKey,
  upgrade,
  upgrade,
  upgrade,
  failedWrites,
  powerLoss,
  powerLoss,
  powerLossAll,
  wipe,
  wipe,
  wipe,
  wipeLeader,
  wipeLeader,
];

export const otherKinds: readonly FaultKind[] = [
  cut,
  cut,
  cut,
  slowNetwork,
  slowDisk,
  stalledDisk,
  starved,
  cutOff,
  fullDisk,
  clockJump,
  moveLeader,
  moveLeader,
  compact,
  defragment,
  snapshot,
  renewCertificate,
  renewCertificate,
  shortCertificate,
  replaceAuthority,
  changePasswords,
  restore,
  oneMoreMember,
  flood,
  flood,
];

/** The same two lists for a standby of one member. */
export const standbyKinds: Readonly<Record<"stopping" | "other", readonly FaultKind[]>> = {
  stopping: [kill, kill, pause, pause, powerLoss, powerLoss, failedWrites, emptyDisk],
  other: [slowDisk, fullDisk, clockJump, defragment, snapshot, renewCertificate, replaceAuthority],
};

const byName = new Map(
  [stoppingKinds, otherKinds, ...Object.values(standbyKinds)].flat().map((kind) => [kind.name, kind]),
);

/** Throws if there is no such kind, as in a plan of another version. */
export function kindNamed(name: string): FaultKind {
  const kind = byName.get(name);
  if (kind === undefined) throw new Error(`there is no kind of fault named ${name}`);
  return kind;
}
