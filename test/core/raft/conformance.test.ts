/**
 * Runs etcd-raft's own test scripts against src/core/raft. The output must be identical, character for character. A
 * difference would mean a different protocol, which etcd's model checking and years of use do not cover.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { ConfChangeDriver } from "./driver/confchange.js";
import { InteractionDriver } from "./driver/interaction.js";
import { runQuorumCommand } from "./driver/quorum.js";
import type { Command } from "./driver/script.js";
import { parseScript, withoutLogLines } from "./driver/script.js";
import { findScripts } from "./script-folders.js";

/** Chooses the driver for a script by the commands that it contains. */
function runnerFor(commands: readonly Command[]): (command: Command) => string {
  const uses = (...names: readonly string[]): boolean => commands.some(({ name }) => names.includes(name));
  if (uses("committed", "vote")) return runQuorumCommand;
  if (uses("simple", "enter-joint", "leave-joint")) {
    const driver = new ConfChangeDriver();
    return (command) => driver.run(command);
  }
  const driver = new InteractionDriver();
  return (command) => driver.run(command);
}

function runScript(path: string): void {
  const commands = parseScript(readFileSync(path, "utf8"));
  const run = runnerFor(commands);
  for (const command of commands) {
    const actual = withoutLogLines(run(command));
    expect(actual, `${path}:${command.line}: ${command.name}`).toBe(withoutLogLines(command.expected));
  }
}

/** The scripts of options that neither etcd nor we use: reads by the leader's lease, and unchecked membership changes. */
const ofUnusedOptions = /(read_only_lease_based|confchange_disable_validation)\.txt$/;

const folder = await findScripts();
const scripts =
  folder === undefined
    ? []
    : readdirSync(folder, { recursive: true, encoding: "utf8" })
        .filter((name) => name.endsWith(".txt") && !ofUnusedOptions.test(name))
        .sort();

describe("etcd-raft's scripts", () => {
  if (scripts.length === 0) {
    leaveOut(["every script"], "no scripts were found, and without Go they cannot be downloaded");
  }
  for (const path of scripts) it(path, () => runScript(join(folder!, path)));
});
