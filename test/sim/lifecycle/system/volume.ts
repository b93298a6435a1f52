/** Files and folders in memory. A volume is a folder, which hosts mount. What was written survives the crash of a process. */

export class File {
  bytes: Buffer = Buffer.alloc(0);
  mtimeMs = 0;

  write(part: Uint8Array, offset: number): void {
    if (offset + part.length > this.bytes.length) this.resize(offset + part.length);
    this.bytes.set(part, offset);
  }

  resize(size: number): void {
    this.bytes = Buffer.concat([this.bytes], size);
  }

  copy(): File {
    return Object.assign(new File(), { bytes: Buffer.from(this.bytes), mtimeMs: this.mtimeMs });
  }
}

export class Folder extends Map<string, File | Folder> {
  mtimeMs = 0;

  /** Everything below this folder, by its relative path. */
  *walk(prefix = ""): Generator<[string, File | Folder]> {
    for (const [name, node] of this) {
      yield [prefix + name, node];
      if (node instanceof Folder) yield* node.walk(`${prefix}${name}/`);
    }
  }

  copy(): Folder {
    const copy = new Folder([...this].map(([name, node]) => [name, node.copy()]));
    return Object.assign(copy, { mtimeMs: this.mtimeMs });
  }
}

export function systemError(code: string, syscall: string, subject: string): Error {
  return Object.assign(new Error(`${syscall} ${code} ${subject}`), { code, syscall });
}
