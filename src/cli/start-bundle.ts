/**
 * `bin/etcdctl`, `bin/etcdutl` and `bin/quorate` start this file. The build makes it a CommonJS module, which Node.js loads 8 ms
 * faster.
 */
import { exitOnOldNode } from "../base/runtime/node-release.js";
import { settleSignals } from "../base/runtime/signals.js";
import { loadProgram } from "../server/process/load-program.js";

exitOnOldNode();
settleSignals();

const { env } = process;
// bin/run-command hides this variable from Node.js. The client and programs that a command starts need it.
if (env.QUORATE_EXTRA_CA_CERTS !== undefined) {
  env.NODE_EXTRA_CA_CERTS = env.QUORATE_EXTRA_CA_CERTS;
  delete env.QUORATE_EXTRA_CA_CERTS;
}

void loadProgram<typeof import("./main.js")>(__filename, require).main(process.argv.slice(2));
