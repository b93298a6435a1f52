/** What `setup apply` prints about its plan and its steps. */
import { type Host, memberAt } from "../plan.js";
import type { Action, HostState, ObservedState, WantedHost, WantedState } from "./state.js";
import { changedFiles, getsDataBack, hasOwnFiles, isForeign, isOutdated, needsPackage } from "./view.js";

const phaseTexts = {
  trust: "trust the old and the new CAs",
  present: "present certificates of the new CAs",
  "only new": "trust only the new CAs",
} as const;

/** A line for each host, with its state and what it still needs, and lines for the cluster. */
export function planText(wanted: WantedState, seen: ObservedState): string {
  const { hosts, leaving, rotation, dropsOldCa } = wanted;
  const line = (host: Host, needs: readonly string[]): string =>
    `${nameOf(host)}: ${stateText(seen.hosts.get(host.address)!)}${needs.map((need) => `\n    ${need}`).join("")}`;
  const isPaused = rotation?.phase === "trust" && dropsOldCa === "not yet";
  const isEmpty = seen.hosts.values().every((state) => state.kind === "seen" && !state.hasData);
  const lines = [
    ...hosts.map((host) => line(host, needsOf(wanted, seen, host))),
    ...leaving.map((host) => line(host, departureOf(wanted, seen, host))),
    ...(isEmpty && wanted.origin.endsWith("bootstrap") ? ["cluster: create a new, empty one"] : []),
    ...seen.findings
      .filter(({ kind }) => kind !== "why" && kind !== "writes")
      .map(({ text }) => `problem: ${text}`),
    ...(rotation === undefined
      ? []
      : [
          `rotation: members ${phaseTexts[rotation.phase]}${isPaused ? "" : "; each later phase restarts them again"}`,
        ]),
  ];
  return lines.map((text) => `  ${text}\n`).join("");
}

function stateText(state: HostState): string {
  if (state.kind !== "seen") return `${state.kind} (${state.reason.replaceAll("\n", " ")})`;
  if (state.isReady) return state.isLeader ? "ready, leader" : "ready";
  if (state.isRunning) return `not ready (${state.reason})`;
  return state.hasData ? "stopped" : "empty";
}

function needsOf(
  wanted: WantedState,
  { hosts, cluster }: ObservedState,
  host: WantedHost,
): readonly string[] {
  const state = hosts.get(host.address)!;
  if (state.kind !== "seen") return [];
  const files = changedFiles({ host, state });
  const isOther = isForeign(wanted, { host, state });
  const isRestored = wanted.origin === "restore" && host === wanted.hosts[0] && (isOther || !state.hasData);
  const keepsPackage = wanted.package !== undefined && state.package === "by hand" && !wanted.package.isNamed;
  return [
    state.trial !== undefined && "prove its last change, or undo it",
    isRestored && "restore the backup beside the running members",
    isOther && "set its data aside",
    getsDataBack(wanted, { host, state }) && "bring back the data from before the cancelled restore",
    needsPackage(wanted, state) && "install the package",
    keepsPackage && "keep the package that was installed by hand; --package replaces it",
    files.length > 0 && `install ${files.length === host.files.size ? "its folder" : files.join(", ")}`,
    !isOther && state.leavesData && "leave its data behind, for a new data directory",
    isOther || !state.isRunning ? "start" : isOutdated(wanted, { host, state }) && "restart",
    cluster.kind === "seen" && memberAt(cluster.members, host) === undefined && "add it to the cluster",
    ...state.notes,
  ].filter((need) => need !== false);
}

function departureOf(wanted: WantedState, { hosts, cluster }: ObservedState, host: Host): readonly string[] {
  const state = hosts.get(host.address)!;
  const isInService =
    state.kind === "seen" && hasOwnFiles(wanted, { host, state }) && (state.isRunning || state.isEnabled);
  return [
    isInService && "stop and disable its service; its data stay",
    cluster.kind === "seen" && memberAt(cluster.members, host) !== undefined && "remove it from the cluster",
  ].filter((need) => need !== false);
}

/** Undefined for a step that only changes the plan. */
export function stepText(step: Action, { rotation }: WantedState): string | undefined {
  switch (step.kind) {
    case "claim":
    case "confirm":
    case "note bootstrap":
    case "note cancellation":
    case "note departures":
      return undefined;
    case "retire":
      return `${nameOf(step.host)}: stopping and disabling the service`;
    case "set aside":
      return `${nameOf(step.host)}: stopping the service, and moving its data to set-aside-TIME in the data directory`;
    case "bring back":
      return `${nameOf(step.host)}: bringing back the data from before the cancelled restore`;
    case "undo":
      return `${nameOf(step.host)}: putting its earlier files and package back`;
    case "prepare restore":
      return `${nameOf(step.host)}: restoring the backup into a separate folder`;
    case "reload":
      return `${nameOf(step.host)}: installing ${step.files.join(", ")}`;
    case "start":
    case "restart":
    case "restore": {
      const action = { start: "starting", restart: "restarting", restore: "the restored state" }[step.kind];
      return `${nameOf(step.host)}: installing ${step.withPackage ? "the package and " : ""}its folder, and ${action}`;
    }
    case "add member":
      return `${nameOf(step.host)}: adding it as a learner`;
    case "remove member":
      return `${nameOf(step.host)}: removing it from the cluster`;
    case "scale":
      return `setting the cluster's size to ${step.size}`;
    case "replace users":
      return "deleting the revoked users";
    case "adopt apps":
      return "writing the folders of the cluster's applications";
    case "continue rotation":
      return `checking that all members ${phaseTexts[rotation!.phase]}`;
    case "end restore":
      return "finishing the restore";
  }
}

export function nameOf({ name, address }: Host): string {
  return `${name} (${address})`;
}
