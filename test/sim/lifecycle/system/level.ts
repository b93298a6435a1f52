/** The package `level`. A database is one file that each batch replaces, so it is moved, copied and deleted with its directory. */
import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import { bytesToLatin1, latin1ToBytes } from "../../../../src/base/bytes.js";
import type { FileCalls } from "./file-calls.js";
import type { Process } from "./process.js";

/** Keys and values are latin1 text. */
type Content = ReadonlyMap<string, string>;

interface Range {
  readonly gte: Uint8Array;
  readonly lt: Uint8Array;
  readonly snapshot?: { readonly content: Content };
}

export function levelModule(files: FileCalls, process: Process) {
  return { Level: Database.bind(undefined, files, process) };
}

class Database {
  private content: Content = new Map();
  private readonly path: string;

  constructor(
    private readonly files: FileCalls,
    private readonly process: Process,
    private readonly directory: string,
  ) {
    // The product recognises a database by this file.
    this.path = join(directory, "CURRENT");
  }

  open(): Promise<void> {
    const { files, path } = this;
    return this.process.inPool(() => {
      files.mkdir(this.directory, { recursive: true });
      if (files.exists(path)) this.content = deserialize(files.readFile(path) as Buffer);
      else this.save(this.content);
    });
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    const value = this.content.get(bytesToLatin1(key));
    return value === undefined ? undefined : latin1ToBytes(value);
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.process.inPool(() => this.getSync(key));
  }

  batch() {
    const changes = new Map<string, string | undefined>();
    const write = (): void => {
      const next = new Map(this.content);
      for (const [key, value] of changes) {
        if (value === undefined) next.delete(key);
        else next.set(key, value);
      }
      this.save(next);
    };
    return {
      put: (key: Uint8Array, value: Uint8Array) => changes.set(bytesToLatin1(key), bytesToLatin1(value)),
      del: (key: Uint8Array) => changes.set(bytesToLatin1(key), undefined),
      write: () => this.process.inPool(write),
    };
  }

  snapshot() {
    return { content: this.content, close: async () => {} };
  }

  iterator(range: Range) {
    return this.slices(this.entries(range));
  }

  keys(range: Range) {
    return this.slices(this.entries(range).map(([key]) => key));
  }

  async compactRange(): Promise<void> {}

  async close(): Promise<void> {}

  private entries({ gte, lt, snapshot }: Range): Uint8Array[][] {
    const [from, to] = [bytesToLatin1(gte), bytesToLatin1(lt)];
    return [...(snapshot?.content ?? this.content)]
      .filter(([key]) => key >= from && key < to)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map((entry) => entry.map((text) => latin1ToBytes(text)));
  }

  private slices<Item>(items: Item[]) {
    return {
      nextv: (count: number) => this.process.inPool(() => items.splice(0, count)),
      close: async () => {},
    };
  }

  private save(content: Content): void {
    this.content = content;
    this.files.writeFile(`${this.path}.next`, serialize(content));
    this.files.rename(`${this.path}.next`, this.path);
  }
}
