/**
 * The directory of a cluster, and the changes that a command wants to make in it. Nothing is written before `commit`, so a refusal leaves
 * no trace. A new folder then appears whole or not at all, and so does each file in an existing one.
 */
import { isUtf8 } from "node:buffer";
import {
  chmodSync,
  closeSync,
  constants,
  existsSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
} from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { directoryMode, makeDirectory, renameDurably, syncDirectoryNow } from "../../storage/directory.js";
import { replaceFileNow } from "../../storage/replace-file.js";
import type { PemFile } from "../../tls/pem.js";
import { cliError } from "../failure.js";

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** The beginning of the name of a folder that is still being written. */
const unfinishedPrefix = ".unfinished-";

/** Paths are relative to the directory. All methods throw the errors of the file system. */
export class Draft {
  private readonly changes = new Map<string, Buffer>();
  private readonly owners = new Map<string, Owner>();

  /** `directory` is as the operator has typed it. */
  constructor(readonly directory: string) {}

  /** The changed paths, in the order in which they are written. */
  get changed(): readonly string[] {
    return [...this.changes.keys()];
  }

  pathOf(path: string): string {
    return join(this.directory, path);
  }

  /** True also for a file that is not written yet. */
  has(path: string): boolean {
    return this.changes.has(path) || statSync(this.pathOf(path), { throwIfNoEntry: false }) !== undefined;
  }

  /** Text has Unix line ends, also in a clone that git has made on Windows. Errors: CliFailure if it is missing. */
  read(path: string): PemFile {
    const { name, bytes } = this.readExactly(path);
    const isConverted = bytes.includes("\r\n") && !bytes.includes(0) && isUtf8(bytes);
    return { name, bytes: isConverted ? Buffer.from(bytes.toString().replaceAll("\r\n", "\n")) : bytes };
  }

  private readExactly(path: string): PemFile {
    const name = this.pathOf(path);
    if (!this.has(path)) throw cliError(`${name} is missing; bring it back from your copy of the directory`);
    return {
      name,
      bytes: this.changes.get(path) ?? (path.startsWith("apps/") ? readUnlessLink(name) : readFileSync(name)),
    };
  }

  isFolder(path: string): boolean {
    return statSync(this.pathOf(path), { throwIfNoEntry: false })?.isDirectory() === true;
  }

  /** The names in a folder on the disk. */
  list(folder: string): readonly string[] {
    const names = this.has(folder) ? readdirSync(this.pathOf(folder)) : [];
    return names.filter((name) => !name.startsWith(unfinishedPrefix)).sort();
  }

  /** The files that a folder will have after `commit`, as a shell's `*` finds them. */
  filesIn(folder: string): readonly string[] {
    const written = this.changed.filter((path) => dirname(path) === folder).map((path) => basename(path));
    const names = [...new Set([...this.list(folder), ...written])];
    return names.filter((name) => !name.startsWith(".") && !this.isFolder(`${folder}/${name}`)).sort();
  }

  set(path: string, content: string | Buffer): void {
    const bytes = Buffer.from(content);
    if (!this.has(path) || !this.readExactly(path).bytes.equals(bytes)) this.changes.set(path, bytes);
  }

  /** Leaves an existing file as it is. */
  add(path: string, content: string): void {
    if (!this.has(path)) this.set(path, content);
  }

  /** Sets the owner of a new folder and its files. By default, a folder gets the owner of its parent. */
  setOwner(folder: string, owner: Owner): void {
    this.owners.set(folder, owner);
  }

  async commit(): Promise<void> {
    const root = resolve(this.directory);
    if (!this.has(".")) return this.writeFolder(".", root);
    if (this.list(".").length === 0) return this.fillEmpty(root);
    for (const [path, bytes] of this.changes) {
      const folder = dirname(path);
      if (!this.has(folder)) await this.writeFolder(folder, join(root, folder));
      else if (this.changes.has(path)) writeFile(join(root, path), bytes);
    }
    this.changes.clear();
  }

  private async writeFolder(folder: string, target: string): Promise<void> {
    const parent = dirname(target);
    // The directory itself belongs to whoever runs the command, wherever it is.
    if (folder === ".") makeDirectory(parent);
    else if (!existsSync(parent)) makeFolder(parent, undefined);
    await this.staged(folder, parent, basename(target), (stage) => renameDurably(stage, target));
  }

  /**
   * Fills an existing empty directory. It may be the current directory or a mount point, which a rename must not replace. The last change is
   * written last.
   */
  private fillEmpty(root: string): Promise<void> {
    const entries = new Set(this.changed.map((path) => path.split("/")[0]!));
    chmodSync(root, directoryMode);
    return this.staged(".", root, "files", async (stage) => {
      for (const entry of entries) await renameDurably(join(stage, entry), join(root, entry));
    });
  }

  /** Writes the changes below `folder` to a hidden folder in `parent`, and lets `publish` move them. */
  private async staged(
    folder: string,
    parent: string,
    name: string,
    publish: (stage: string) => Promise<void>,
  ): Promise<void> {
    const prefix = `${unfinishedPrefix}${name}~`;
    const stage = mkdtempSync(join(parent, prefix));
    const paths = this.changed.filter((path) => folder === "." || path.startsWith(`${folder}/`));
    try {
      if (folder !== ".") giveAway(stage, this.owners.get(folder));
      for (const path of paths) {
        const file = join(stage, relative(folder, path));
        for (const above of foldersAbove(relative(folder, path)))
          if (!existsSync(join(stage, above))) makeFolder(join(stage, above), this.owners.get(above));
        writeFile(file, this.changes.get(path)!);
      }
      await publish(stage);
    } finally {
      rmSync(stage, { recursive: true, force: true });
    }
    for (const path of paths) this.changes.delete(path);
    // A run that was killed has left these. One that is still running has lost anyway.
    for (const left of readdirSync(parent).filter((entry) => entry.startsWith(prefix)))
      rmSync(join(parent, left), { recursive: true, force: true });
  }
}

/** "a/b/c" gives "a" and "a/b". */
function foldersAbove(path: string): readonly string[] {
  const parent = dirname(path);
  return parent === "." ? [] : [...foldersAbove(parent), parent];
}

function makeFolder(path: string, owner: Owner | undefined): void {
  mkdirSync(path, { mode: directoryMode });
  syncDirectoryNow(dirname(path));
  giveAway(path, owner);
}

/** Reads a file without following a symbolic link. An application's user may own its folder, and must not get what a link leads to. */
function readUnlessLink(path: string): Buffer {
  const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW);
  try {
    return readFileSync(file);
  } finally {
    closeSync(file);
  }
}

/** Replaces a file. Only certificates are readable by everybody. */
function writeFile(path: string, bytes: Buffer): void {
  replaceFileNow(path, bytes, { isShared: true, ...(path.endsWith(".crt") && { mode: 0o644 }) });
  giveAway(path, undefined);
}

/** Changes a file's owner when run as root: a file in another user's folder must stay readable for that user. */
function giveAway(path: string, owner: Owner | undefined): void {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = owner ?? statSync(dirname(path));
  lchownSync(path, uid, gid);
}
