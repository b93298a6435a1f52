/** All extensions. Only this file knows them: without a line here, an extension is not part of the program. */
import { archives } from "../extras/archives/extension.js";
import { audit } from "../extras/audit/extension.js";
import { dashboard } from "../extras/dashboard/extension.js";
import { dns } from "../extras/dns/extension.js";
import { failpoints } from "../extras/failpoints/extension.js";
import { keys } from "../extras/keys/extension.js";
import { limits } from "../extras/limits/extension.js";
import { load } from "../extras/load/extension.js";
import { profiles } from "../extras/profiles/extension.js";
import { reboots } from "../extras/reboots/extension.js";
import { standby } from "../extras/standby/extension.js";
import { tracing } from "../extras/tracing/extension.js";
import type { Extension } from "./extension.js";

/** Of those that wrap methods, the last one sees a call first. */
export const extensions: readonly Extension[] = [
  audit,
  load,
  limits,
  keys,
  archives,
  standby,
  reboots,
  dns,
  dashboard,
  profiles,
  tracing,
  failpoints,
];
