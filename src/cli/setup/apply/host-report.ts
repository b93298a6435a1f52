/** Reads what the agent reports. A host may be broken or taken over, so nothing of it becomes a path or a command, or is printed as it is. */

import { escapeControls } from "../../../base/text/printed-text.js";
import { readCertificates } from "../../../tls/pem.js";
import { clusterIdOf, digestOf, generationFile, historyFile } from "../history.js";
import { withoutMemberList } from "../install-script.js";
import { settingIn } from "../settings.js";
import type { ObservedHost, Trial } from "./state.js";

const printedLengthMax = 400;

export interface HostReport {
  readonly state: Omit<ObservedHost, "leavesData" | "objection" | "notes" | "ownBackups">;
  /** True if the host has data where its present settings keep them. */
  readonly hasPresentData: boolean;
  /** The revision of the host's running member, or 0. */
  readonly revision: number;
  /** The home directories in which the steps of 0.6.0 have left the host's folder. */
  readonly homeCopies: readonly string[];
}

/** The name under which a host remembers the data of a generation. */
export function generationName(generation: string): string {
  return `of-${encodeURIComponent(generation)}`;
}

/** The files that a report quotes, by name. */
export function textsIn(report: string): ReadonlyMap<string, string> {
  const lines = [...report.matchAll(/^text (\S+) (\S*)$/gm)];
  return new Map(lines.map(([, name, content]) => [name!, Buffer.from(content!, "base64").toString()]));
}

/** `clusterId` is that of the directory. */
export function readHostReport(report: string, clusterId: string): HostReport {
  return {
    state: stateIn(report, clusterId),
    hasPresentData: valuesIn(report, "data").length > 0,
    revision: Number(valuesIn(report, "etcd_debugging_mvcc_current_revision")[0]) || 0,
    homeCopies: valuesIn(report, "copy").map(printable),
  };
}

function valuesIn(report: string, key: string): readonly string[] {
  return [...report.matchAll(new RegExp(`^${key} (.*)$`, "gm"))].map(([, value]) => value!);
}

function stateIn(report: string, clusterId: string): HostReport["state"] {
  const texts = textsIn(report);
  const value = (key: string): string | undefined => valuesIn(report, key)[0];
  const digests = [...report.matchAll(/^file ([\da-f]{64}) {2}\.\/([^.].*)$/gm)];
  const [cluster, version] = value("history")?.split(" ") ?? [];
  // A host of 0.6.0 has no history, and so is at its first line.
  const isOfCluster = idsIn(texts.get("peer-ca.crt")).includes(clusterId);
  const unrecorded = isOfCluster ? { cluster: clusterId, version: clusterId } : undefined;
  const [program, recorded] = [value("program"), value("package")];
  const [digest = "", installed] = recorded?.split(" ") ?? [];
  const isRunning =
    (value("Job") ?? "") !== "" ||
    (/^(?:active|activating|reloading)$/.test(value("ActiveState") ?? "") &&
      !value("SubState")?.startsWith("auto-restart"));
  const probe = texts.get("ready") ?? "";
  const failures = probe.split("\n").filter((line) => line.startsWith("[-]"));
  const body = failures.join("; ") || probe.slice(probe.indexOf("\r\n\r\n") + 1);
  return {
    kind: "seen",
    history: cluster === undefined ? unrecorded : { cluster, version: version ?? "" },
    appliedBy: printable(texts.get("applied") ?? ""),
    knowsCluster: texts.get("formed") === clusterId,
    name: settingIn(texts.get("settings.env") ?? "", "ETCD_NAME") ?? "",
    generation: texts.get(generationFile)?.trim() ?? "",
    files: new Map(
      digests.flatMap(([, sum, name]) => (name === historyFile ? [] : [[name!, sum!] as const])),
    ),
    settings: digestOf(withoutMemberList(texts.get("settings.env") ?? "")),
    package: program === undefined ? "none" : installed === program ? { digest } : "by hand",
    hasData: (value("data") ?? value("new-data")) !== undefined,
    isUnserved: value("unserved") !== undefined,
    setAside: valuesIn(report, "set-aside").map((name) => name.slice(generationName("").length)),
    trial: trialIn(texts.get("trial")),
    isEnabled: value("UnitFileState") === "enabled",
    isRunning,
    isRestartDue:
      isRunning &&
      value("ActiveState") !== "inactive" &&
      value("SubState") !== "start-pre" &&
      value("due") !== undefined,
    initialUrls: value("ETCD_INITIAL_CLUSTER")?.match(/https?:[^,]+/g) ?? undefined,
    isListening: isRunning && probe !== "",
    isReady: isRunning && /^HTTP\/1\.\d 200 /.test(probe),
    isLeader: value("etcd_server_is_leader") === "1",
    reason:
      printable(body) ||
      (isRunning
        ? "it is starting, has no quorum, or does not listen on its port for metrics"
        : "its service is stopped"),
  };
}

function trialIn(text: string | undefined): Trial | undefined {
  if (text === undefined) return undefined;
  try {
    const { before } = JSON.parse(text) as Trial;
    return { before: before?.map(String) };
  } catch {
    // Then every finding counts against the change.
    return { before: [] };
  }
}

function idsIn(pem = ""): readonly string[] {
  try {
    return readCertificates({ name: "peer-ca.crt", bytes: Buffer.from(pem) }).map(clusterIdOf);
  } catch {
    return [];
  }
}

function printable(text: string): string {
  return escapeControls(text.trim().slice(0, printedLengthMax));
}
