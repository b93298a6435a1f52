/**
 * FleetLock for Zincati, which can send no certificate and no password. Its base URL has a secret instead. Members accept all secrets of the
 * directory, and the folder for the machines has the newest.
 */
import { secretsIn } from "../../extensions/reboots/secrets.js";
import { badArguments, cliError, orFail } from "../failure.js";
import type { Draft } from "./draft.js";
import { hostText, type Plan, portOffsets, urlOf } from "./plan.js";
import { newPassword } from "./secrets.js";
import { fleetLockSecretsFile, fleetLockVariables, settingIn } from "./settings.js";

export const zincatiFolder = "zincati";
export const zincatiFile = `${zincatiFolder}/55-fleet-lock.toml`;

export function hasFleetLock(draft: Draft): boolean {
  return draft.has(fleetLockSecretsFile);
}

/** Errors: CliFailure. */
export function fleetLockSecrets(draft: Draft, path = fleetLockSecretsFile): readonly string[] {
  const { name, bytes } = draft.read(path);
  return orFail(() => secretsIn(name, bytes), cliError);
}

export function setFleetLockSecrets(draft: Draft, secrets: readonly string[]): void {
  draft.set(fleetLockSecretsFile, `${secrets.join("\n")}\n`);
}

export function addFleetLockSecret(draft: Draft): void {
  const earlier = hasFleetLock(draft) ? fleetLockSecrets(draft) : [];
  setFleetLockSecrets(draft, [newPassword().trim(), ...earlier]);
}

/** Does nothing if it is open. Errors: CliFailure. */
export function openFleetLock(draft: Draft): void {
  if (hasFleetLock(draft)) return;
  const own = draft.has("members.env") ? draft.read("members.env").bytes.toString() : "";
  const overriding = Object.values(fleetLockVariables).find((name) => settingIn(own, name) !== undefined);
  if (overriding !== undefined)
    throw cliError(
      `${draft.pathOf("members.env")} sets ${overriding}, which would override that of setup. Remove that line, and repeat this command. ` +
        "Machines with the earlier URL then wait until they have the new one",
    );
  addFleetLockSecret(draft);
}

/** Zincati takes one URL. Errors: CliFailure. */
export function addZincatiSettings(draft: Draft, plan: Plan): void {
  checkPorts(plan);
  draft.set(
    zincatiFile,
    `# For /etc/zincati/config.d/. Whoever has this URL can drain any machine, and take and free its slot.
[updates]
strategy = "fleet_lock"

[updates.fleet_lock]
base_url = "${urlOf(plan.hosts[0]!, "fleetLock")}/${fleetLockSecrets(draft)[0]}/"
`,
  );
}

function checkPorts({ hosts }: Plan): void {
  for (const host of hosts) {
    const port = host.port + portOffsets.fleetLock;
    if (port >= 2 ** 16 || hosts.some((other) => other.address === host.address && other.port === port))
      throw badArguments(`FleetLock needs the port ${port} for ${hostText(host)}, which it cannot have`);
  }
}
