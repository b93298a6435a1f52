/** Reads what the agent reports. A host may be broken or taken over, so nothing of it becomes a path or a command, or is printed as it is. */
import { readCertificates } from "../../../base/certificates/pem.js";
import { escapeControls } from "../../../base/text/printed-text.js";
import { clusterIdOf, generationFile, historyFile } from "../history.js";
import { settingIn } from "../settings.js";
import type { SeenHost } from "./state.js";

const printedLengthMax = 400;

/** The files that a report quotes, by name. */
export function textsIn(report: string): ReadonlyMap<string, string> {
  const lines = [...report.matchAll(/^text (\S+) (\S*)$/gm)];
  return new Map(lines.map(([, name, content]) => [name!, Buffer.from(content!, "base64").toString()]));
}

/** `clusterId` is that of the directory. */
export function hostStateOf(report: string, clusterId: string): SeenHost {
  const texts = textsIn(report);
  const value = (key: string): string | undefined => new RegExp(`^${key} (.*)$`, "m").exec(report)?.[1];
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
    name: settingIn(texts.get("settings.env") ?? "", "ETCD_NAME") ?? "",
    generation: texts.get(generationFile)?.trim() ?? "",
    files: new Map(
      digests.flatMap(([, sum, name]) => (name === historyFile ? [] : [[name!, sum!] as const])),
    ),
    package: program === undefined ? "none" : installed === program ? { digest } : "by hand",
    hasData: value("data") !== undefined,
    isEnabled: value("UnitFileState") === "enabled",
    isRunning,
    isRestartDue:
      isRunning &&
      value("ActiveState") !== "inactive" &&
      value("SubState") !== "start-pre" &&
      value("due") !== undefined,
    isReady: isRunning && /^HTTP\/1\.\d 200 /.test(probe),
    isLeader: value("etcd_server_is_leader") === "1",
    reason:
      printable(body) ||
      (isRunning
        ? "it is starting, has no quorum, or does not listen on its port for metrics"
        : "its service is stopped"),
  };
}

/** The home directories in which the steps of 0.6.0 have left the host's folder. */
export function homeCopiesIn(report: string): readonly string[] {
  return [...report.matchAll(/^copy (.*)$/gm)].map(([, home]) => printable(home!));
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
