/** Failpoints for fault tests: etcd has them only in programs that are built for these. */
import type { Extension } from "../../server/extension.js";
import { startFailpoints } from "./failpoint-server.js";
import { processEffects } from "./failpoints.js";

export const failpoints: Extension = {
  prepareProcess: (environment, log) => startFailpoints(environment, { effects: processEffects, log }),
  configure: () => () => ({}),
};
