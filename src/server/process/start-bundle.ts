/** `bin/etcd` starts this file. */
import { createRequire } from "node:module";
import { resetHeapLimitFlag } from "../../base/runtime/heap-limit-flag.js";
import { exitOnOldNode } from "../../base/runtime/node-release.js";
import { settleSignals } from "../../base/runtime/signals.js";
import { loadProgram } from "./load-program.js";

exitOnOldNode();
settleSignals();
resetHeapLimitFlag();

/** `bin/etcd` runs at once; the command `quorate server` calls this. */
export const { main } = loadProgram<typeof import("../main.js")>(
  import.meta.filename,
  createRequire(import.meta.url),
);
