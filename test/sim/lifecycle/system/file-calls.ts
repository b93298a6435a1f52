/** The file system calls of one process, with the names and arguments of `node:fs`. */
import { constants } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { SimulatedCrash } from "../../checks/violation.js";
import type { Process } from "./process.js";
import { File, Folder, systemError } from "./volume.js";

const { O_APPEND, O_CREAT, O_EXCL, O_TRUNC } = constants;
const flagBits: Readonly<Record<string, number>> = { w: O_CREAT | O_TRUNC, a: O_CREAT | O_APPEND, x: O_EXCL };
/** Descriptors up to this one are the standard streams. */
const stderr = 2;

type Data = string | Uint8Array;
type Position = number | null | undefined;

export class FileCalls {
  readonly #open = new Map<number, { readonly path: string; readonly node: File | Folder; at: number }>();
  #lastDescriptor = stderr;

  constructor(
    private readonly root: Folder,
    private readonly process: Process,
    private readonly nowMs: () => number,
  ) {}

  exists(path: string): boolean {
    return this.#find(path) !== undefined;
  }

  access(path: string): void {
    this.#get(path, "access");
  }

  stat(path: string, { throwIfNoEntry = true } = {}) {
    return throwIfNoEntry || this.exists(path) ? statusOf(this.#get(path, "stat")) : undefined;
  }

  lstat(path: string, options = {}) {
    return this.stat(path, options);
  }

  fstat(fd: number) {
    return statusOf(this.#open.get(fd)?.node);
  }

  statfs(path: string) {
    this.#get(path, "statfs");
    return { type: 0, bsize: 4_096, blocks: 2 ** 24, bavail: 2 ** 23 };
  }

  readdir(path: string, { recursive = false, withFileTypes = false } = {}) {
    const folder = this.#folder(path, "scandir");
    return [...(recursive ? folder.walk() : folder)].map(([name, node]) =>
      withFileTypes
        ? { ...statusOf(node), name: basename(name), parentPath: dirname(join(path, name)) }
        : name,
    );
  }

  mkdir(path: string, { recursive = false } = {}): void {
    if (recursive && this.exists(path)) return;
    if (recursive) this.mkdir(dirname(path), { recursive });
    this.#add(path, new Folder(), "mkdir");
  }

  mkdtemp(prefix: string): string {
    const path = `${prefix}${this.process.deps.dice.below(1e6)}`;
    this.mkdir(path);
    return path;
  }

  link(from: string, to: string): void {
    this.#add(to, this.#get(from, "link"), "link");
  }

  copyFile(from: string, to: string): void {
    this.writeFile(to, this.readFile(from));
  }

  rename(from: string, to: string): void {
    this.process.beginDiskStep();
    const [node, old] = [this.#get(from, "rename"), this.#find(to)];
    if (old instanceof Folder && old.size > 0) throw systemError("ENOTEMPTY", "rename", to);
    this.#parent(to, "rename").set(basename(to), node);
    this.#parent(from, "rename").delete(basename(from));
    if (old !== undefined) this.process.deps.removed(to, old);
  }

  rm(path: string, { force = false, recursive = false } = {}): void {
    if (force && !this.exists(path)) return;
    this.process.beginDiskStep();
    const old = this.#get(path, "rm");
    if (old instanceof Folder && !recursive) throw systemError("EISDIR", "rm", path);
    this.#parent(path, "rm").delete(basename(path));
    this.process.deps.removed(path, old);
  }

  rmdir(path: string): void {
    if (this.#folder(path, "rmdir").size > 0) throw systemError("ENOTEMPTY", "rmdir", path);
    this.rm(path, { recursive: true });
  }

  open(path: string, flags: string | number = "r"): number {
    const bits =
      typeof flags === "number" ? flags : [...flags].reduce((all, one) => all | (flagBits[one] ?? 0), 0);
    if (bits & O_EXCL || (bits & O_CREAT && !this.exists(path))) this.#add(path, new File(), "open");
    const node = this.#get(path, "open");
    const fd = ++this.#lastDescriptor;
    this.#open.set(fd, { path, node, at: bits & O_APPEND ? statusOf(node).size : 0 });
    if (bits & O_TRUNC) this.ftruncate(fd, 0);
    return fd;
  }

  close(fd: number): void {
    this.#open.delete(fd);
  }

  fsync(): void {
    this.process.beginDiskStep();
  }

  fdatasync(): void {
    this.process.beginDiskStep();
  }

  ftruncate(fd: number, size: number): void {
    const file = this.#file(fd);
    const old = file.copy();
    file.resize(size);
    if (size < old.bytes.length) this.process.deps.removed(this.#open.get(fd)!.path, old);
  }

  truncate(path: string, size: number): void {
    this.#using(path, "r+", (fd) => this.ftruncate(fd, size));
  }

  read(fd: number, into: Uint8Array, offset: number, length: number, position?: Position): number {
    const { bytes } = this.#file(fd);
    const from = position ?? this.#advance(fd, length);
    return bytes.subarray(from, from + length).copy(into, offset);
  }

  write(
    fd: number,
    bytes: Uint8Array,
    offset = 0,
    length = bytes.length - offset,
    position?: Position,
  ): number {
    return this.writev(fd, [bytes.subarray(offset, offset + length)], position);
  }

  writev(fd: number, parts: readonly Uint8Array[], position?: Position): number {
    const bytes = Buffer.concat(parts);
    if (fd <= stderr) this.process.print(bytes);
    else this.#touched(this.#file(fd)).write(bytes, position ?? this.#advance(fd, bytes.length));
    return bytes.length;
  }

  readFile(path: string | number, encoding?: BufferEncoding): Data {
    const { bytes } = this.#using(path, "r", (fd) => this.#file(fd));
    return encoding === undefined ? Buffer.from(bytes) : bytes.toString(encoding);
  }

  writeFile(path: string | number, data: Data, { flag = "w" } = {}): void {
    this.#using(path, flag, (fd) => this.write(fd, Buffer.from(data)));
  }

  appendFile(path: string | number, data: Data): void {
    this.writeFile(path, data, { flag: "a" });
  }

  #using<Result>(path: string | number, flags: string, use: (fd: number) => Result): Result {
    if (typeof path === "number") return use(path);
    const fd = this.open(path, flags);
    const result = use(fd);
    this.close(fd);
    return result;
  }

  /** Returns the position before. */
  #advance(fd: number, bytes: number): number {
    const open = this.#open.get(fd)!;
    open.at += bytes;
    return open.at - bytes;
  }

  #file(fd: number): File {
    const node = this.#open.get(fd)?.node;
    if (node instanceof File) return node;
    throw systemError(node === undefined ? "EBADF" : "EISDIR", "read", String(fd));
  }

  #find(path: string): File | Folder | undefined {
    // Its promises may continue until the end of the event in which it has exited.
    if (!this.process.alive) throw new SimulatedCrash("exit");
    let node: File | Folder | undefined = path === "" ? undefined : this.root;
    for (const name of resolve("/", path).split("/"))
      if (name !== "") node = node instanceof Folder ? node.get(name) : undefined;
    return node;
  }

  #get(path: string, syscall: string): File | Folder {
    const node = this.#find(path);
    if (node === undefined) throw systemError("ENOENT", syscall, path);
    return node;
  }

  #folder(path: string, syscall: string): Folder {
    const node = this.#get(path, syscall);
    if (node instanceof File) throw systemError("ENOTDIR", syscall, path);
    return node;
  }

  #parent(path: string, syscall: string): Folder {
    return this.#touched(this.#folder(dirname(path), syscall));
  }

  #add(path: string, node: File | Folder, syscall: string): void {
    if (this.exists(path)) throw systemError("EEXIST", syscall, path);
    this.#parent(path, syscall).set(basename(path), this.#touched(node));
  }

  #touched<Node extends File | Folder>(node: Node): Node {
    node.mtimeMs = this.nowMs();
    return node;
  }
}

/** `node` is undefined for a standard stream. */
function statusOf(node: File | Folder | undefined) {
  const size = node instanceof File ? node.bytes.length : 0;
  return {
    size,
    blocks: Math.ceil(size / 512),
    mode: 0o700,
    mtimeMs: node?.mtimeMs ?? 0,
    isFile: () => node instanceof File,
    isSymbolicLink: () => false,
    isDirectory: () => node instanceof Folder,
    isFIFO: () => false,
  };
}
