/**
 * The package's replacement for `server/embed.ts`. It runs the bundled server, which is there already for `bin/etcd`. The build makes it
 * part of a CommonJS module.
 */
import { join } from "node:path";
import { compileProgram, runProgram } from "../server/process/load-program.js";

type EmbedModule = typeof import("../server/embed.js");

let embedding: Promise<EmbedModule> | undefined;

/** Loads the server at its first use, after `requireNode`. Its code cache would be of no use here, because that needs the V8 flags of `bin/etcd`. */
function loadEmbedding(): Promise<EmbedModule> {
  const file = join(__dirname, "../server/main.js");
  embedding ??= runProgram<typeof import("../server/main.js")>(
    compileProgram(file),
    file,
    require,
  ).embedding();
  return embedding;
}

export const embedMember: EmbedModule["embedMember"] = async (...args) =>
  (await loadEmbedding()).embedMember(...args);
export const emptyStore: EmbedModule["emptyStore"] = async (...args) =>
  (await loadEmbedding()).emptyStore(...args);
