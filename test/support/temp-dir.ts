import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface TempDir extends AsyncDisposable {
  readonly path: string;
  remove(): Promise<void>;
}

/** Creates a directory with `label` in its name in `parent`. The caller must remove it, or hold it with `await using`. */
export async function makeTempDir(label: string, parent = tmpdir()): Promise<TempDir> {
  const path = await mkdtemp(join(parent, `quorate-${label}-`));
  const remove = () => rm(path, { recursive: true, force: true, maxRetries: 3 });
  return { path, remove, [Symbol.asyncDispose]: remove };
}
