/**
 * The package's replacement for `server/embed.ts`. It runs the bundled server, which is there already for `bin/etcd`. The build makes it a CommonJS
 * module, because programs of both kinds load it.
 */
import { join } from "node:path";
import { loadProgram } from "../server/process/load-program.js";

type EmbedModule = typeof import("../server/embed.js");

const program = loadProgram<typeof import("../server/main.js")>(
  join(__dirname, "../server/main.js"),
  require,
);
const embedding = program.embedding();

export const embedMember: EmbedModule["embedMember"] = async (...args) =>
  (await embedding).embedMember(...args);
export const emptyStore: EmbedModule["emptyStore"] = async (...args) => (await embedding).emptyStore(...args);
