/** Disks whose writes fail, and which lose what was not synced. A library in C stands between each member and its files. */
import { open, readFile, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Dice } from "../../../test/support/dice.js";
import { cacheDirectory, fingerprint, makeOnce, run } from "../../../test/support/made-once.js";
import type { MemberPlan } from "../../../test/support/processes/cluster.js";
import { findProgram } from "../../../test/support/processes/server-binary.js";
import { losePower } from "./power-loss.js";

const source = fileURLToPath(new URL("disk-journal.c", import.meta.url));

/** What fails with EIO. With `lateSyncs`, syncs take 1.2 s longer. The letters are those of disk-journal.c. */
export const failures = { nothing: "0", writes: "w", syncs: "s", both: "b", lateSyncs: "l" } as const;
export type Failure = keyof typeof failures;

export class FaultyDisks {
  /** For each member, the sizes of its files when the journal was last emptied, by their inodes. */
  private readonly durable = new Map<MemberPlan, ReadonlyMap<number, number>>();

  private constructor(private readonly library: string) {}

  /** Undefined if there is no compiler for C. */
  static async build(members: readonly MemberPlan[]): Promise<FaultyDisks | undefined> {
    if (process.platform !== "linux" || findProgram("cc") === undefined) return undefined;
    const name = `disk-journal-${fingerprint(dirname(source), ["disk-journal.c"], process.arch)}.so`;
    const library = join(cacheDirectory, name);
    await makeOnce(library, async () => {
      await run("cc", ["-shared", "-fPIC", "-O2", "-o", `${library}.new`, source, "-ldl"], cacheDirectory);
      await rename(`${library}.new`, library);
    });
    for (const member of members) await writeFile(controlFile(member), `${failures.nothing}0`);
    return new FaultyDisks(library);
  }

  environment(member: MemberPlan): readonly string[] {
    return [
      `LD_PRELOAD=${this.library}`,
      `QUORATE_DISK_ROOT=${member.dataDir}`,
      `QUORATE_DISK_JOURNAL=${journalFile(member)}`,
      `QUORATE_DISK_CONTROL=${controlFile(member)}`,
    ];
  }

  fail(member: MemberPlan, failure: Failure): Promise<void> {
    return this.control(member, 0, failures[failure]);
  }

  /** While a disk is stalled, no sync returns. */
  stall(member: MemberPlan, isStalled: boolean): Promise<void> {
    return this.control(member, 1, isStalled ? "1" : "0");
  }

  private async control(member: MemberPlan, offset: number, letter: string): Promise<void> {
    // The member has the file in its memory, so it must never become empty.
    const file = await open(controlFile(member), "r+");
    await file.write(letter, offset);
    await file.close();
  }

  /** The member must be down. `directory` is its data directory, seen from here. */
  async losePower(member: MemberPlan, directory: string, dice: Dice): Promise<void> {
    const journal = await readFile(journalFile(member));
    const durable = this.durable.get(member) ?? new Map();
    this.durable.set(member, await losePower(directory, { journal, durable, dice }));
    await rm(journalFile(member));
  }

  /** The directory was emptied. */
  async forget(member: MemberPlan): Promise<void> {
    this.durable.delete(member);
    await rm(journalFile(member), { force: true });
  }
}

function journalFile(member: MemberPlan): string {
  return `${member.dataDir}.journal`;
}

function controlFile(member: MemberPlan): string {
  return `${member.dataDir}.failure`;
}
