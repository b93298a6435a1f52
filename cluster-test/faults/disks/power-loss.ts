/**
 * Turns the files of a killed member into what a power failure could have left of them. disk-journal.c has noted what
 * was not synced. The file system of this model promises as much as ext4, XFS and btrfs do:
 *
 * - What was there when a sync began is durable. Of later writes, any sector can be lost, and a longer file can have any
 *   size between the old and the new one.
 * - A write with O_DSYNC is durable when it returns. It says nothing of earlier writes.
 * - Changes of names in a directory reach the disk in their order. A sync of the directory, or of a file that was created
 *   in it, makes all earlier ones durable.
 */
import { open, readdir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Dice } from "../../../test/support/dice.js";

/** What a disk writes completely or not at all. */
const sectorBytes = 512;
const zeroBytesMax = 4 * sectorBytes;
const headBytes = 32;
/** Hard links to removed files (disk-journal.c). */
const removedDirectory = ".removed";

/** A note of disk-journal.c. */
interface Note {
  /** Where it lies in the journal. */
  readonly at: number;
  readonly kind: string;
  readonly inode: number;
  readonly first: number;
  readonly second: number;
  readonly payload: Buffer;
}

interface Overwrite {
  /** Where its note lies in the journal. */
  readonly at: number;
  readonly offset: number;
  readonly old: Buffer;
}

/** The part of an overwrite that lies in one sector. */
interface Piece {
  readonly sector: number;
  readonly offset: number;
  readonly old: Buffer;
}

interface FileState {
  durableBytes: number;
  /** Those that are not durable, the oldest first. */
  overwrites: readonly Overwrite[];
}

/** `durable` has the sizes of the files that were there when the journal began. Returns those that are left. */
export async function losePower(
  root: string,
  { journal, durable, dice }: { journal: Buffer; durable: ReadonlyMap<number, number>; dice: Dice },
): Promise<ReadonlyMap<number, number>> {
  const notes = readNotes(journal);
  await loseNames(root, notes, dice);
  await rm(join(root, removedDirectory), { recursive: true, force: true });
  const states = statesOf(notes, durable);
  const left = new Map<number, number>();
  for (const [inode, path] of await pathsBelow(root)) {
    if ((await stat(path)).isDirectory()) continue;
    const state = states.get(inode);
    if (state !== undefined) await loseBytes(path, state, dice);
    left.set(inode, (await stat(path)).size);
  }
  return left;
}

/** All files and directories by their inode, in an order that does not depend on the system. */
async function pathsBelow(root: string): Promise<ReadonlyMap<number, string>> {
  const paths = new Map([[(await stat(root)).ino, root]]);
  for (const name of (await readdir(root, { recursive: true })).sort()) {
    if (name.startsWith(removedDirectory)) continue;
    const path = join(root, name);
    paths.set((await stat(path)).ino, path);
  }
  return paths;
}

function readNotes(journal: Buffer): readonly Note[] {
  const notes: Note[] = [];
  for (let at = 0; at + headBytes <= journal.length;) {
    const end = at + headBytes + journal.readUInt32LE(at + 4);
    // The process was killed while it wrote this note, so it did not do what the note announces.
    if (end > journal.length) break;
    notes.push({
      at,
      kind: String.fromCharCode(journal.readUInt32LE(at)),
      inode: Number(journal.readBigUInt64LE(at + 8)),
      first: Number(journal.readBigUInt64LE(at + 16)),
      second: Number(journal.readBigUInt64LE(at + 24)),
      payload: journal.subarray(at + headBytes, end),
    });
    at = end;
  }
  return notes;
}

function statesOf(
  notes: readonly Note[],
  durable: ReadonlyMap<number, number>,
): ReadonlyMap<number, FileState> {
  const states = new Map<number, FileState>(
    [...durable].map(([inode, durableBytes]) => [inode, { durableBytes, overwrites: [] }]),
  );
  for (const { at, kind, inode, first, second, payload } of notes) {
    // Systems give the number of a removed file to a new one.
    if (kind === "C") states.set(inode, { durableBytes: 0, overwrites: [] });
    const state = states.get(inode);
    if (state === undefined) continue;
    if (kind === "T") state.durableBytes = Math.min(state.durableBytes, first);
    if (kind === "W") {
      const old = payload.length > 0 ? payload : Buffer.alloc(second);
      state.overwrites = [...state.overwrites, { at, offset: first, old }];
    }
    if (kind === "D") {
      const own = state.overwrites.findLast(({ offset }) => offset === first);
      state.durableBytes = Math.max(state.durableBytes, first + second);
      state.overwrites = state.overwrites.filter((write) => write !== own);
    }
    if (kind === "S") {
      state.durableBytes = first;
      state.overwrites = state.overwrites.filter((write) => write.at >= second);
    }
  }
  return states;
}

async function loseBytes(path: string, { durableBytes, overwrites }: FileState, dice: Dice): Promise<void> {
  await using file = await open(path, "r+");
  const { size } = await file.stat();
  for (const { offset, old } of lostPieces(overwrites.flatMap(piecesOf), dice))
    if (offset < size) await file.write(old, 0, Math.min(old.length, size - offset), offset);
  if (size <= durableBytes) return;
  const leftBytes = dice.pick([durableBytes, size, durableBytes + dice.below(size - durableBytes)]);
  await file.truncate(leftBytes);
  // Some file systems make a file longer before its new data is written.
  const zeros = dice.chance(0.5) ? dice.below(Math.min(leftBytes - durableBytes, zeroBytesMax) + 1) : 0;
  await file.write(Buffer.alloc(zeros), 0, zeros, leftBytes - zeros);
}

function piecesOf({ offset, old }: Overwrite): readonly Piece[] {
  const pieces: Piece[] = [];
  for (let from = offset; from < offset + old.length;) {
    const sector = Math.floor(from / sectorBytes);
    const to = Math.min((sector + 1) * sectorBytes, offset + old.length);
    pieces.push({ sector, offset: from, old: old.subarray(from - offset, to - offset) });
    from = to;
  }
  return pieces;
}

/** Returns the lost pieces in the order in which they must be undone. A sector that lost a write lost all later ones. */
function lostPieces(pieces: readonly Piece[], dice: Dice): readonly Piece[] {
  const lossRate = dice.pick([0, 0.5, 1]);
  const lost = new Set<number>();
  return pieces
    .filter(({ sector }) => {
      if (dice.chance(lossRate)) lost.add(sector);
      return lost.has(sector);
    })
    .reverse();
}

/** Undoes the last changes of names in each directory, as many as the dice say. */
async function loseNames(root: string, notes: readonly Note[], dice: Dice): Promise<void> {
  const lost = [...(await openChanges(root, notes)).values()].flatMap((changes) =>
    changes.slice(dice.pick([0, changes.length, dice.below(changes.length + 1)])),
  );
  for (const change of lost.sort((one, other) => other.at - one.at)) await undoName(root, change);
}

/** The changes of names that are not durable, by the inode of their directory. */
async function openChanges(
  root: string,
  notes: readonly Note[],
): Promise<ReadonlyMap<number, readonly Note[]>> {
  const changes = new Map<number, readonly Note[]>();
  const parents = new Map<number, number>();
  for (const note of notes) {
    const { kind, inode, first, second } = note;
    const present = changes.get(first) ?? [];
    if (kind === "C") parents.set(inode, first);
    if (kind === "B") changes.delete(first);
    // Without the removed file, this change cannot be undone, and so neither can earlier ones.
    else if (second !== 0 && (kind === "U" || kind === "R") && !(await isKept(root, note)))
      changes.delete(first);
    else if (kind === "C" || kind === "R" || kind === "U") changes.set(first, [...present, note]);
    if (kind !== "S") continue;
    for (const directory of [inode, parents.get(inode)]) {
      const before = directory === undefined ? undefined : changes.get(directory);
      if (before !== undefined)
        changes.set(
          directory!,
          before.filter(({ at }) => at >= second),
        );
    }
  }
  return changes;
}

function removedPath(root: string, { second }: Note): string {
  return join(root, removedDirectory, String(second));
}

/** False if a later removal took its place. */
async function isKept(root: string, note: Note): Promise<boolean> {
  const found = await stat(removedPath(root, note)).catch(() => undefined);
  return found?.ino === note.inode;
}

async function undoName(root: string, change: Note): Promise<void> {
  // The directory may have another name now, or be gone.
  const directory = (await pathsBelow(root)).get(change.first);
  if (directory === undefined) return;
  const [name, replaced = name] = change.payload
    .toString()
    .split("/")
    .map((one) => join(directory, one)) as [string, string?];
  if (change.kind === "C") await rm(name, { recursive: true });
  if (change.kind === "R") await rename(replaced, name);
  if (change.second !== 0) await rename(removedPath(root, change), replaced);
}
