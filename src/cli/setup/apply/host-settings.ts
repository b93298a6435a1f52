/** The environment that a host's member has, and the one that it would have with the new files. The order is that of `install-script.ts`. */
import { posix } from "node:path";
import type { Draft } from "../draft.js";
import { readEnvFile, wordsIn } from "../env-file.js";
import { folderOf, type Host } from "../plan.js";
import { unreadRevocations } from "../revocations.js";
import { installedFolder, revocationFile, stateDirectory } from "../settings.js";
import { stagedFolder } from "./agent.js";
import { textsIn } from "./host-report.js";
import type { Inputs } from "./session.js";

export type Environment = ReadonlyMap<string, string>;

const folderFiles = ["settings.env", "bucket.env", "members.env"];
const defaultsFile = "/etc/default/quorate";
/** systemd creates it before each start. */
const forcingFault =
  "with ETCD_FORCE_NEW_CLUSTER or its flag, the first member to start after a power failure would drop the others, and the writes that it lacks. " +
  'Remove it; if the quorum is lost, "quorate why" prints the command that forces one member';

export class HostSettings {
  readonly present: Environment;
  readonly next: Environment;
  /** The variables of the host's own file. */
  readonly own: Environment;
  readonly faults: readonly string[];
  /** The variables of members.env and bucket.env to which the host's own file gives another value. */
  readonly overridden: readonly string[];

  /** `report`: the answer to "settings". A leaving host may have no folder. */
  constructor(
    report: string,
    private readonly draft: Draft,
    private readonly host: Host,
  ) {
    const texts = textsIn(report);
    const unit = wordsIn(texts.get("unit") ?? "").map((word): [string, string] => {
      const [name, ...value] = word.split("=");
      return [name!, value.join("=")];
    });
    const own = readEnvFile(texts.get("default") ?? "");
    const variablesIn = (text = "") => [...readEnvFile(text).variables];
    const wanted = folderFiles.map((name) => variablesIn(this.wantedText(name) ?? texts.get(name)));
    const installed = folderFiles.flatMap((name) => variablesIn(texts.get(name)));
    this.present = new Map([...unit, ...installed, ...own.variables]);
    this.next = new Map([...unit, ...wanted.flat(), ...own.variables]);
    this.own = own.variables;
    this.faults = own.faults
      .map((fault) => `${defaultsFile}: ${fault}`)
      .concat(isForcing(this.next) ? forcingFault : [])
      .concat(unreadRevocations(draft, this.next.get("ETCD_PEER_CRL_FILE")) ?? [])
      .concat(
        overwrittenLists(draft, texts.get("settings.env"), [...wanted.slice(1).flat(), ...own.variables]),
      );
    this.overridden = [...new Map(wanted.slice(1).flat())]
      .filter(([name, value]) => (own.variables.get(name) ?? value) !== value)
      .map(([name]) => name);
  }

  /** The inputs of the agent's `run_staged`, except for the files. `args`: by default, those of the member. */
  staged(args: readonly string[] = wordsIn(this.next.get("DAEMON_ARGS") ?? "")): Inputs {
    const next = new Map(this.next);
    if (dataDirOf(next) === stateDirectory) next.set("ETCD_DATA_DIR", `${stagedFolder}/data`);
    // That directory may not exist before the package is installed.
    if (posix.dirname(next.get("ETCD_AUDIT_LOG") ?? "") === stateDirectory) next.delete("ETCD_AUDIT_LOG");
    const names = this.draft.filesIn(folderOf(this.host));
    const restage = (text: string): string =>
      text.replace(new RegExp(`${installedFolder}/([\\w.-]+)`, "g"), (path, name) =>
        names.includes(name) ? `${stagedFolder}/${name}` : path,
      );
    const list = (items: readonly string[]): string => items.map((item) => `${restage(item)}\0`).join("");
    return { environment: list([...next].map((pair) => pair.join("="))), arguments: list(args) };
  }

  private wantedText(name: string): string | undefined {
    const path = `${folderOf(this.host)}/${name}`;
    return this.draft.has(path) ? this.draft.read(path).bytes.toString() : undefined;
  }
}

/** True if the settings have --force-new-cluster. Beside other members the flag has no effect, so no trial reveals it. */
function isForcing(environment: Environment): boolean {
  const isInFlags = /-force-new-cluster(?!=[0f])/i.test(environment.get("DAEMON_ARGS") ?? "");
  return isInFlags || /^[1t]/i.test(environment.get("ETCD_FORCE_NEW_CLUSTER") ?? "");
}

/** Up to 0.7.0, a host had no revocation file of `setup` until its settings named one. The operator's own may have that path. */
function overwrittenLists(
  draft: Draft,
  installedSettings: string | undefined,
  own: readonly (readonly [string, string])[],
): readonly string[] {
  const path = `${installedFolder}/${revocationFile}`;
  if (installedSettings === undefined || installedSettings.includes(path)) return [];
  const remedy = `Append it to ${draft.pathOf(revocationFile)}, in PEM, and remove your setting`;
  return own.flatMap(([name, value]) =>
    value === path ? `setup would overwrite your list ${path}, which ${name} names. ${remedy}` : [],
  );
}

export function dataDirOf(environment: Environment): string {
  return posix.resolve("/", environment.get("ETCD_DATA_DIR") || stateDirectory);
}

/** A member has data if this has files. */
export function logDirOf(environment: Environment): string {
  return environment.get("ETCD_WAL_DIR") || `${dataDirOf(environment)}/member/wal`;
}

/** True if moving the data directory's contents moves all data. */
export function hasOneDataDir(environment: Environment): boolean {
  const isInFlags = /-(?:data-dir|wal-dir|config-file)/.test(environment.get("DAEMON_ARGS") ?? "");
  return !isInFlags && !environment.get("ETCD_WAL_DIR") && !environment.get("ETCD_CONFIG_FILE");
}
