/** What the admin's side knows of `agent.sh`, and what that needs to know of `install-script.ts`. */
import { readFileSync } from "node:fs";
import { builtFile } from "../../../base/built-file.js";
import { shell } from "../../../base/text/printed-text.js";
import { fingerprintCommand, programCommand, startedFile } from "../install-script.js";
import { installedFolder } from "../settings.js";

/** The only text that the login shell sees. It has nothing that sh, csh and fish read differently. */
export const remoteCommand = `sh -c 'test "$(id -u)" = 0 && exec bash -s; exec sudo -n bash -s'`;

/** An agent that hears nothing for so long ends, and so frees the lock of an admin whose connection has broken. */
export const silenceSecondsMax = 120;
/** EX_TEMPFAIL of sysexits(3): the verb has changed nothing, and may work later. */
export const busyStatus = 75;
/** Where a program finds a host's new files before they are installed. */
export const stagedFolder = "/run/quorate-setup.stage";

export type Verb =
  | "settings"
  | "observe"
  | "fetch"
  | "log"
  | "unpack"
  | "check"
  | "claim"
  | "reload"
  | "start"
  | "confirm"
  | "undo"
  | "retire"
  | "set_aside"
  | "bring_back"
  | "prepare_restore"
  | "restore";

/** The braces make bash read all of it before the first request. */
export function agentScript(): string {
  const constants = Object.entries({
    etc: installedFolder,
    stage: stagedFolder,
    started: startedFile,
    fingerprint_command: fingerprintCommand,
    program_command: programCommand,
    silence_seconds: String(silenceSecondsMax),
    busy_status: String(busyStatus),
  }).map(([name, value]) => `${name}=${shell`${value}`}\n`);
  return `{\n${constants.join("")}${readFileSync(builtFile("cli", "agent.sh")!, "utf8")}exit\n}\n`;
}
