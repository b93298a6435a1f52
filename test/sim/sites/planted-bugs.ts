/** Known mistakes of a second site, each with the promise that it breaks. The simulator must find them (planted-bugs.test.ts). */

import { RequestField } from "../../../src/core/apply/raft-request.js";
import { ownServer } from "../../../src/core/auth/caller.js";
import { revisionKey } from "../../../src/core/member/replicated-state.js";
import { writeStep } from "../../../src/extensions/standby/steps.js";
import { PlaceEntry } from "../../../src/gen/quorate.js";
import { News } from "../../../src/member/news.js";
import { noBackups } from "../../../src/member/ports.js";
import { replaceMembers } from "../../support/planted/replace-method.js";
import type { MemberProcess } from "../machine/member-process.js";
import { fenceBugs } from "./planted-fence-bugs.js";

const memberBugs = {
  /** A failover continues with the next revision, which the lost cluster has given to a lost write. */
  "no-gap": leaveNoGap,
  /** Writes that only one cluster has are dropped without a file. */
  "no-file": saveNoWrites,
  /** A standby empties its store before it has got the new one. */
  "empty-early": emptyEarly,
  /** The archive continues across a failback, without a new snapshot. */
  "one-archive": keepOneArchive,
  /** A snapshot between a failover and the first write has the revision from before the failover. */
  "snapshot-without-gap": snapshotWithoutGap,
  /** `standby wait` takes a revision in a gap for one that the standby has. */
  "wait-ignores-gaps": hideGaps,
  /** Compaction by revision counts the revisions of a gap. */
  "retention-counts-gaps": countGaps,
  /** A primary asks for its successor only after a start, not after a long time without a leader. */
  "no-fence": hideLeaderLoss,
  /** The primary that the operator keeps after a split brain stays below the revisions of the other one. */
  "winner-stays-low": stayLow,
};
type MemberBug = keyof typeof memberBugs;
type FenceBug = keyof typeof fenceBugs;
export type PlantedSiteBug = MemberBug | FenceBug;
export const plantedSiteBugs = Object.keys({ ...memberBugs, ...fenceBugs }) as PlantedSiteBug[];

/** Call this when the member works, and before any client comes. */
export function plant(bug: PlantedSiteBug | undefined, process: MemberProcess): void {
  if (bug !== undefined && bug in memberBugs) memberBugs[bug as MemberBug](process);
}

/** Call this before a run, and the result after it. */
export function plantShared(bug: PlantedSiteBug | undefined): () => void {
  return bug !== undefined && bug in fenceBugs ? fenceBugs[bug as FenceBug]() : () => {};
}

function leaveNoGap({ running }: MemberProcess, applies = () => true): void {
  const { requests } = running!.member;
  const propose = requests.propose.bind(requests) as (...call: unknown[]) => never;
  requests.propose = (field: RequestField, body: Uint8Array, ...more: unknown[]) => {
    if (field !== RequestField.Place || !applies()) return propose(field, body, ...more);
    const { step } = PlaceEntry.decode(body);
    if (step?.$case === "promotion") step.value.firstRevision = 0n;
    return propose(field, PlaceEntry.encode({ step }).finish(), ...more);
  };
}

function saveNoWrites({ running }: MemberProcess): void {
  replaceMembers(running!.stores, { saveOwnWrites: async () => undefined });
}

const largeStoreUs = 60_000_000;

function emptyEarly({ running, sleep }: MemberProcess): void {
  const { member, stores } = running!;
  const { upkeep } = member;
  const make = stores.make.bind(stores);
  const openStore = upkeep.openStore.bind(upkeep);
  stores.make = async (id, fill) => {
    // The first store replaces nothing.
    if (member.access.standby.isPartial) return make(id, fill);
    const before = await openStore();
    await writeStep(member, { $case: "storeCleared", value: {} }, ownServer);
    // A large store takes longer than those of the simulator.
    await sleep(largeStoreUs);
    upkeep.openStore = async () => before;
    try {
      await make(id, fill);
    } finally {
      upkeep.openStore = openStore;
    }
  };
}

function keepOneArchive({ running }: MemberProcess): void {
  if (running!.backups === noBackups) return;
  const identity = { timelines: [], branchPoint: "", dataIds: ["any"] };
  replaceMembers(running!.backups, { identity });
}

function snapshotWithoutGap({ running }: MemberProcess): void {
  const { upkeep } = running!.member;
  const openStore = upkeep.openStore.bind(upkeep);
  upkeep.openStore = async () => {
    const view = await openStore();
    const state = view.state.bind(view);
    const heads = view.heads.bind(view);
    // A standby gets the same kind of view, but only a snapshot asks for its heads.
    let isSnapshot = false;
    return Object.assign(view, {
      heads: () => {
        isSnapshot = true;
        return heads();
      },
      async *state() {
        for await (const slice of state()) yield slice.filter(([key]) => !isSnapshot || key !== revisionKey);
      },
    });
  };
}

function hideGaps({ running }: MemberProcess): void {
  const { core, timelines } = running!;
  replaceMembers(timelines, {
    get history() {
      return {
        timelines: core.state.standby.timelines.map((timeline) => ({ ...timeline, firstRevision: 0n })),
        revision: core.state.mvcc.revision,
      };
    },
  });
}

function countGaps({ running }: MemberProcess): void {
  const { core, driver } = running!;
  driver.on("note", News.Turn, () => {
    core.state.mvcc.gaps.writesBack = (revision, count) => revision - count;
  });
}

/** The role machine, which comes after this call, sees no turn without a leader. */
function hideLeaderLoss({ running }: MemberProcess): void {
  const { driver, cluster } = running!;
  const on = driver.on.bind(driver);
  driver.on = (step, news, listener) =>
    on(step, news, (effects) => {
      if (cluster.leader !== 0n) listener(effects);
    });
}

/** The fence has demoted the winner, so it resumes with a gap. That and the report of the diverged writes each suffice to raise it. */
function stayLow(process: MemberProcess): void {
  const { access } = process.running!.member;
  leaveNoGap(process, () => access.standby.role.kind === "demoted");
  startNoTimeline(process);
}

function startNoTimeline({ running }: MemberProcess): void {
  const { requests } = running!.member;
  const propose = requests.propose.bind(requests) as (...call: unknown[]) => never;
  requests.propose = (field: RequestField, body: Uint8Array, ...more: unknown[]) =>
    propose(field, field === RequestField.Site ? new Uint8Array() : body, ...more);
}
