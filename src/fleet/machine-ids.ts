/** What this machine says about itself in requests and records. */
import { createHmac } from "node:crypto";
import { readFileSync } from "node:fs";
import { hostname } from "node:os";

interface MachineIds {
  /** Zincati makes it of the machine id, which may stay secret then (sd_id128_get_machine_app_specific, systemd). */
  readonly zincati: string;
  /** Locksmith sends the machine id itself. */
  readonly locksmith: string;
}

const machineIdFile = "/etc/machine-id";
const zincatiApplication = Buffer.from("de35106b6ec24688b63afddaa156679b", "hex");

/** Returns undefined if this machine has no id, as in many containers. */
export function readMachineIds(): MachineIds | undefined {
  try {
    const locksmith = readFileSync(machineIdFile, "latin1").trim();
    return /^[\da-f]{32}$/.test(locksmith) ? { zincati: zincatiId(locksmith), locksmith } : undefined;
  } catch {
    return undefined;
  }
}

/** The name of this machine for the reboot lock: its id for Zincati, or else its host name. */
export function thisMachine(): string {
  return readMachineIds()?.zincati ?? hostname();
}

export function isZincatiId(machine: string): boolean {
  return /^[\da-f]{32}$/.test(machine);
}

/** How people know the machine that a registrar names. A container has a host name of its own, so a name that was chosen is better. */
export function hostNameOf(machine: string): string {
  return isZincatiId(machine) ? hostname() : machine;
}

/** The wall clock of this machine, for the times that its records show. */
export function timestampMs(): number {
  return Date.now();
}

export function zincatiId(machineId: string): string {
  const hash = createHmac("sha256", Buffer.from(machineId, "hex")).update(zincatiApplication).digest();
  const id = hash.subarray(0, 16);
  // Version 4 and variant 1 of a UUID.
  id[6] = (id[6]! & 0x0f) | 0x40;
  id[8] = (id[8]! & 0x3f) | 0x80;
  return id.toString("hex");
}
