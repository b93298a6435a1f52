import { heldBytes, type Spool } from "../../../src/client/changes/spool.js";

/** A tab has less memory than a host has disk. */
const heldBytesMax = 512 * 1024 * 1024;

/** Keeps a plan in the page's memory. `command` can do the same work at any size. */
export function memorySpool(command: string): Spool {
  let bytes = 0;
  return {
    async keep(items) {
      for (const item of items) bytes += heldBytes(item);
      if (bytes > heldBytesMax) throw new Error(`This is too large for a browser. Run: ${command}`);
      return async () => items;
    },
  };
}
