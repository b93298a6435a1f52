/**
 * Which disk has which write. Each write puts a key of its own, such as `write-a-00017`, and the check searches the bytes of all files for it.
 * So it relies on no format and on no code of the product.
 */
import { unfinishedEnding } from "../../../src/storage/replace-file.js";
import { File, type Folder } from "./system/volume.js";

export const keyPrefix = "write-";
const keyPattern = new RegExp(`${keyPrefix}[a-z]-\\d{5}`, "g");

export class Copies {
  /** Acknowledged writes whose loss no operator has named. */
  readonly owed = new Set<string>();
  /** The root folders of all hosts. A volume that none has mounted does not count: the product cannot rely on it. */
  readonly disks = new Set<Folder>();
  private count = 0;

  nextKey(site: string): string {
    return `${keyPrefix}${site}-${String(++this.count).padStart(5, "0")}`;
  }

  /** The owed writes in a file, or in the finished files of a folder. */
  in(node: File | Folder): Set<string> {
    const files = node instanceof File ? [node] : finishedFiles(node);
    const keys = files.flatMap(({ bytes }) => bytes.toString("latin1").match(keyPattern) ?? []);
    return new Set(keys.filter((key) => this.owed.has(key)));
  }

  /** The operator accepts the loss of all that `data` have. */
  giveUp(data: Folder): void {
    for (const key of this.in(data)) this.owed.delete(key);
  }

  /** The writes that no disk has any more, now that `old` is gone from `path`. */
  lostWith(path: string, old: File | Folder): string[] {
    if (path.endsWith(unfinishedEnding)) return [];
    const keys = this.in(old);
    for (const disk of this.disks) if (keys.size > 0) for (const key of this.in(disk)) keys.delete(key);
    return [...keys];
  }
}

function finishedFiles(folder: Folder): File[] {
  return [...folder.walk()].flatMap(([path, node]) =>
    node instanceof File && !path.endsWith(unfinishedEnding) ? [node] : [],
  );
}

export function listed(keys: readonly string[]): string {
  return `${keys.length} acknowledged writes, from ${keys.toSorted()[0]}`;
}
