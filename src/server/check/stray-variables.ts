/** Finds environment variables that look like settings of a member, and have no effect. */

import type { FlagSpec } from "../../base/flags/flag-spec.js";
import type { Environment } from "../../base/flags/variables.js";
import { editCount, similarName } from "../../base/text/similar-name.js";
import { variablesOf } from "../flags/environment.js";
import type { MemberSettings } from "../flags/member-settings.js";

/** Each matches "NAME=value". */
const harmless = [
  // Kubernetes sets these for each service, such as `etcd` or `etcd-client`.
  /^\w+_SERVICE_(?:HOST=|PORT[=_])/,
  /^\w+_PORT(?:=(?:tcp|udp|sctp):|_\d+_(?:TCP|UDP|SCTP))/,
  // Debian's etcd-server documents these. They concern etcd's builds, its old logger and the v2 API.
  /^ETCD_(?:UNSUPPORTED_ARCH|VERSION|DEBUG|LOG_PACKAGE_LEVELS|ENABLE_V2)=/,
  /^ETCD_PROXY(?:=off$|_(?:FAILURE_WAIT|REFRESH_INTERVAL|(?:DIAL|READ|WRITE)_TIMEOUT)=)/,
  // `etcdctl lock` sets these for its command.
  /^ETCD_LOCK_(?:KEY|REV)=/,
];

/** Other programs use these names too, without the prefix. The same holds for any single word. */
const commonNames =
  /^(?:[^_]*|LOG_\w+|(?:DATA|BACKUP)_DIR|(?:CERT|KEY|CONFIG)_FILE|AUTH_TOKEN|FEATURE_GATES)$/;

/** One sentence for each. None has a value, which may be a secret. */
export function strayVariables(environment: Environment, values: MemberSettings): readonly string[] {
  const flags = variablesOf(values.table);
  const usable = [...flags].filter(([, { kind }]) => kind !== "ignored");
  const known = usable.map(([variable]) => variable);
  return Object.keys(environment)
    .sort()
    .filter((variable) => !flags.has(variable))
    .filter((variable) => !harmless.some((pattern) => pattern.test(`${variable}=${environment[variable]}`)))
    .flatMap((variable) => {
      const hasPrefix = /^ETCD_/i.test(variable);
      const meant = hasPrefix ? similarName(withDashes(variable), known.map(withDashes)) : undefined;
      const nearest = hasPrefix
        ? known.find((one) => withDashes(one) === meant)
        : (withMistypedPrefix(variable, known) ?? withMissingPrefix(variable, flags, values));
      if (nearest !== undefined) return `no member reads the variable ${variable}; did you mean ${nearest}?`;
      return hasPrefix ? `no member reads the variable ${variable}; remove it, or see "etcd --help"` : [];
    });
}

/** The name of its flag. The prefix would make all short names similar. */
function withDashes(variable: string): string {
  return variable.slice("ETCD_".length).replaceAll("_", "-");
}

function withMistypedPrefix(variable: string, known: readonly string[]): string | undefined {
  const letters = (name: string): string => name.toUpperCase().replace(/[^A-Z\d]/g, "");
  const given = letters(variable);
  return known.find((one) => editCount(given, letters(one)) <= 1);
}

/** If the flag is set, a script or a manifest has most likely passed the variable on. */
function withMissingPrefix(
  variable: string,
  flags: ReadonlyMap<string, FlagSpec>,
  values: MemberSettings,
): string | undefined {
  const name = variable.toUpperCase().replace(/^QUORATE_/, "");
  const flag = flags.get(`ETCD_${name}`)?.name;
  return flag === undefined || commonNames.test(name) || values.isGiven(flag) ? undefined : `ETCD_${name}`;
}
