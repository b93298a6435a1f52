/** Creates control groups of Linux, in version 1 or 2. */
import { randomUUID } from "node:crypto";
import { mkdir, readFile } from "node:fs/promises";
import { dirname, join } from "node:path";

const root = "/sys/fs/cgroup";

export interface ControlGroup {
  readonly path: string;
  readonly version: 1 | 2;
}

/**
 * The parent is the group of this process, so that its limits still hold. In version 2, a group with processes gives no controller to its
 * children, so it is the group above.
 */
export async function createGroup(controller: "memory" | "cpu"): Promise<ControlGroup> {
  const groups = await readFile("/proc/self/cgroup", "utf8");
  const [, old] = new RegExp(`^\\d+:(?:\\w+,)*${controller}(?:,\\w+)*:(.*)$`, "m").exec(groups) ?? [];
  const [, unified = "/"] = /^0::(.*)$/m.exec(groups) ?? [];
  const parent = old === undefined ? join(root, dirname(unified)) : join(root, controller, old);
  const path = join(parent, `quorate-test-${randomUUID()}`);
  await mkdir(path);
  return { path, version: old === undefined ? 2 : 1 };
}
