/** All extensions. Only this file knows them: without a line here, an extension is not part of the program. */

import { audit } from "../extensions/audit/extension.js";
import { archives } from "../extensions/backups/extension.js";
import { clients } from "../extensions/clients/extension.js";
import { dashboard } from "../extensions/dashboard/extension.js";
import { dns } from "../extensions/dns/extension.js";
import { failpoints } from "../extensions/failpoints/extension.js";
import { keys } from "../extensions/keys/extension.js";
import { limits } from "../extensions/limits/extension.js";
import { load } from "../extensions/load/extension.js";
import { profiles } from "../extensions/profiles/extension.js";
import { reboots } from "../extensions/reboots/extension.js";
import { rootPassword } from "../extensions/root-password/extension.js";
import { standby } from "../extensions/standby/extension.js";
import { times } from "../extensions/times/extension.js";
import { tracing } from "../extensions/tracing/extension.js";
import type { Extension } from "./extension.js";

/** Among the extensions that wrap methods, the last one sees a call first. */
export const extensions: readonly Extension[] = [
  audit,
  load,
  clients,
  limits,
  keys,
  times,
  archives,
  standby,
  rootPassword,
  reboots,
  dns,
  dashboard,
  profiles,
  tracing,
  failpoints,
];
