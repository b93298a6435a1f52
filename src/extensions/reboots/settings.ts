/** The flags for reboots of machines. */

import { readFileSync } from "node:fs";
import { fileErrorText } from "../../base/file-error.js";
import { type FlagGroup, forSecurity, listFlag, textFlag, urlsFlag } from "../../base/flags/flag-spec.js";
import { rebootLimits } from "../../fleet/limits.js";
import { readMachineIds } from "../../fleet/machine-ids.js";
import { ConfigError } from "../../server/flags/config-error.js";
import type { MemberSettings } from "../../server/flags/member-settings.js";
import { checkListenUrls, type ServerUrl, usesTls } from "../../server/flags/urls.js";
import { secretsIn } from "./secrets.js";

export interface RebootSettings {
  /** Slots by group, from --fleetlock-groups. They count until the group is in the store (upkeep.ts). */
  readonly groups: ReadonlyMap<string, number>;
  /** The user that requests act as, or "". */
  readonly user: string;
  /** If there are any, the path of each request must begin with one. */
  readonly secrets: readonly string[];
  /** The id that this machine has in requests; "" if it has none. */
  readonly machineId: string;
  /** URLs that serve only FleetLock. */
  readonly listenUrls: readonly ServerUrl[];
  /** True if metrics may name services and hosts. */
  readonly showsNames: boolean;
}

export const rebootFlags: FlagGroup = {
  title: "Reboot coordination (not in etcd)",
  flags: [
    listFlag(
      "fleetlock-groups",
      "Groups of machines, with the number that may reboot at once: default=1,workers=2.",
    ),
    textFlag(
      "fleetlock-user",
      "The user whose permissions FleetLock requests have. This alone lets in whoever reaches the port.",
    ),
    forSecurity(
      textFlag(
        "fleetlock-secret-file",
        "Serve FleetLock only under /SECRET/ at --listen-fleetlock-urls, without client certificates. One secret on each line.",
      ),
    ),
    textFlag(
      "fleetlock-machine-id",
      "The id that this machine sends in FleetLock requests. Default: derived from /etc/machine-id, as in Zincati.",
    ),
    urlsFlag(
      "listen-fleetlock-urls",
      "Additional URLs for FleetLock alone. The client URLs serve it under /fleetlock/.",
    ),
  ],
};

/** Errors: ConfigError. */
export function readRebootSettings(values: MemberSettings): RebootSettings {
  const listenUrls = values.urls("listen-fleetlock-urls");
  checkListenUrls(listenUrls);
  const hasCertificate = values.text("cert-file") !== "" || values.bool("auto-tls");
  if (!hasCertificate && listenUrls.some(usesTls))
    throw new ConfigError("--listen-fleetlock-urls with https needs --cert-file and --key-file");
  return {
    groups: new Map(values.list("fleetlock-groups").map(parseGroup)),
    user: values.text("fleetlock-user"),
    secrets: readSecrets(values.text("fleetlock-secret-file")),
    machineId: values.text("fleetlock-machine-id") || (readMachineIds()?.zincati ?? ""),
    listenUrls,
    showsNames: values.bool("metrics-name-clients"),
  };
}

function readSecrets(path: string): readonly string[] {
  if (path === "") return [];
  const name = `--fleetlock-secret-file: ${path}`;
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw new ConfigError(`${name}: ${fileErrorText(error)}`);
  }
  return secretsIn(name, bytes);
}

function parseGroup(text: string): readonly [name: string, slots: number] {
  const [, name = "", slots = ""] = /^([a-zA-Z0-9.-]+)=(\d{1,9})$/.exec(text) ?? [];
  if (name === "" || name.length > rebootLimits.nameCharactersMax)
    throw new ConfigError(`--fleetlock-groups: ${JSON.stringify(text)} is no group like "workers=2"`);
  return [name, Number(slots)];
}
