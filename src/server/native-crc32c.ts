/**
 * Checksums by the package `@node-rs/crc32`, which is optional: without it, or without its binary for this platform, they are only
 * slower.
 *
 * The package's own start takes two to three times as long as loading the binary, and asks Node.js for a slow report where there is no
 * `ldd`, as in our container image. So the binary is loaded directly.
 */
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { crc32c, type NativeCrc32c, offerNativeCrc32c } from "../base/crc32c.js";

const packageName = "@node-rs/crc32";
/** Without this setting, the allocator of the binary takes 2 MB, of which it uses little. It reads the variable when it is loaded. */
const allocatorSetting = "MIMALLOC_EAGER_COMMIT";

/** Throws if the binary cannot be used. */
export function loadNativeCrc32c(): NativeCrc32c {
  const { env } = process;
  const before = env[allocatorSetting];
  env[allocatorSetting] ??= "0";
  try {
    // Package managers may install the binary where only its package finds it.
    const fromHere = createRequire(import.meta.filename);
    const fromPackage = createRequire(fromHere.resolve(packageName));
    const loaded = (fromPackage(binaryName()) as { readonly crc32c: NativeCrc32c }).crc32c;
    if (!isCorrect(loaded)) throw new Error("it computes wrong checksums");
    return loaded;
  } finally {
    if (before === undefined) delete env[allocatorSetting];
  }
}

/** Loads the native checksum for commands that read a whole store. Unlike a member, they do not report a missing binary. */
export function tryNativeCrc32c(): void {
  try {
    offerNativeCrc32c(loadNativeCrc32c);
  } catch {
    // JavaScript computes the same checksums.
  }
}

function binaryName(): string {
  const { platform, arch } = process;
  const linux = existsSync("/etc/alpine-release") ? "-musl" : arch === "arm" ? "-gnueabihf" : "-gnu";
  const library = platform === "linux" ? linux : platform === "win32" ? "-msvc" : "";
  return `${packageName}-${platform}-${arch}${library}`;
}

/** A wrong checksum would make data unreadable, so a later version of the package must prove that it means the same. */
function isCorrect(loaded: NativeCrc32c): boolean {
  const example = Uint8Array.from({ length: 1_000 }, (_, at) => at);
  const previous = crc32c(example);
  return loaded(example, previous) === crc32c(example, previous);
}
