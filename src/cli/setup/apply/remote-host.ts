/** One host of a run: it asks the agent for the host's state, and has it carry out steps. It decides nothing. */
import { escapeControls } from "../../../base/text/printed-text.js";
import type { Draft } from "../draft.js";
import { generationFile, historyFile, packageFile } from "../history.js";
import { folderOf, type Host, portOffsets, type Restore, urlOf } from "../plan.js";
import { backupKeyFile } from "../secrets.js";
import { installedFolder } from "../settings.js";
import { stagedFolder, type Verb } from "./agent.js";
import { generationName, type HostReport, readHostReport } from "./host-report.js";
import { dataDirOf, type Environment, HostSettings, hasOneDataDir, logDirOf } from "./host-settings.js";
import { HostError, type Inputs, type Session } from "./session.js";
import { asHostError } from "./sessions.js";
import type { HostState, HostStep, ObservedHost, WantedState } from "./state.js";
import { needsPackage } from "./view.js";

type Forecast = Pick<ObservedHost, "objection" | "notes">;

export class RemoteHost {
  /** Both are those of the last look. */
  report: HostReport | undefined;
  private settings: HostSettings | undefined;
  /** The cached forecast, valid until the directory or the host's settings change. */
  private forecast: (Forecast & { readonly key: string }) | undefined;
  private hasPackage = false;

  /** `waitMs`: how long a program may run there. */
  constructor(
    readonly host: Host,
    private readonly session: Session | HostError,
    private readonly draft: Draft,
    private readonly waitMs: number,
  ) {}

  async look(wanted: WantedState): Promise<HostState> {
    const isWanted = wanted.hosts.some(({ address }) => address === this.host.address);
    try {
      return await this.observe(wanted, isWanted);
    } catch (caught) {
      const error = asHostError(caught);
      // The address of a former host may be somebody else's by now. Any other that is lost during the run may have an unproved change.
      const isUnreachable = !isWanted || (error.isUnreachable && this.report === undefined);
      return { kind: isUnreachable ? "unreachable" : "refused", reason: error.message };
    }
  }

  /** `journal`: what the host's journal records. Resolves to the output. Errors: HostError. */
  take(step: HostStep, wanted: WantedState, restore: Restore | undefined, journal: string): Promise<string> {
    const run = (verb: Verb, inputs: Inputs = {}): Promise<string> =>
      this.request(verb, {
        ...inputs,
        ...("withPackage" in step && step.withPackage && { "with-package": "" }),
        ...("trial" in step && step.trial && { before: JSON.stringify(step.trial) }),
        journal: `version ${wanted.history.at(-1)!.slice(0, 12)}: ${journal}`,
      });
    const { present, next } = this.settings!;
    switch (step.kind) {
      case "claim":
        return run("claim", {
          ...this.files([historyFile]),
          ...(!wanted.isNew && { formed: wanted.history[0]! }),
        });
      case "retire":
      case "confirm":
      case "undo":
        return run(step.kind);
      case "set aside":
        return run("set_aside", {
          ...dataDirInput(this.report!.hasPresentData || !this.report!.state.hasData ? present : next),
          ...(step.withFiles && { "with-files": "" }),
          ...(step.generation !== undefined && { generation: generationName(step.generation) }),
        });
      case "bring back":
        return run("bring_back", {
          ...this.files(this.names().filter((name) => name === "install" || name === generationFile)),
          generation: generationName(wanted.generation),
        });
      case "reload":
        return run("reload", this.files(["install", ...step.files]));
      case "start":
      case "restart":
        return run("start", this.files());
      case "prepare restore":
        return run("prepare_restore", { ...dataDirInput(next), ...this.restoreInputs(restore!) });
      case "restore":
        return run("restore", this.files());
    }
  }

  /** The last lines of its member's log, or why they cannot be read. */
  log(): Promise<string> {
    return this.request("log").then(
      (text) => escapeControls(text.trim(), "\n"),
      (error) => `its journal cannot be read: ${asHostError(error).message}`,
    );
  }

  private async observe(wanted: WantedState, isWanted: boolean): Promise<ObservedHost> {
    const { host } = this;
    const texts = await this.request("settings");
    const settings = new HostSettings(texts, this.draft, host);
    const answer = await this.request("observe", {
      address: host.address,
      port: String(host.port + portOffsets.metrics),
      "log-dir": logDirOf(settings.present),
      "new-log-dir": logDirOf(settings.next),
    });
    [this.settings, this.report] = [settings, readHostReport(answer, wanted.history[0]!)];
    const { state } = this.report;
    const key = JSON.stringify([wanted.history.at(-1), [...settings.next]]);
    if (isWanted && this.forecast?.key !== key) this.forecast = { key, ...(await this.check(wanted, state)) };
    const { objection = "", notes = [] } = this.forecast ?? {};
    const ownBackups = settings.own.get("ETCD_BACKUP_DIR");
    // Whatever the new place has may be from before an earlier move.
    const leavesData = this.report.hasPresentData && logDirOf(settings.present) !== logDirOf(settings.next);
    return { ...state, leavesData, objection, notes, ownBackups: ownBackups && escapeControls(ownBackups) };
  }

  /** The member's own parser judges the new settings, with the host's clock, addresses and paths. Errors: HostError. */
  private async check(wanted: WantedState, state: Pick<ObservedHost, "package">): Promise<Forecast> {
    const { faults, overridden } = this.settings!;
    const notes = overridden.map((name) => `note: its /etc/default/quorate overrides ${name}`);
    if (faults.length > 0 || (state.package === "none" && wanted.package === undefined))
      return { objection: escapeControls(faults.join("\n"), "\n"), notes };
    if (!this.hasPackage && needsPackage(wanted, state)) {
      await this.request("unpack", { package: this.draft.read(packageFile).bytes });
      this.hasPackage = true;
    }
    const verdict = await this.request("check", this.stagedInputs()).catch(asHostError);
    if (verdict instanceof HostError && verdict.isUnreachable) throw verdict;
    if (verdict instanceof HostError)
      return { objection: verdict.message.replaceAll(stagedFolder, installedFolder), notes };
    const isUnchecked = verdict.trim() === "unchecked yes";
    return {
      objection: "",
      notes: isUnchecked ? [...notes, "note: its release cannot check settings"] : notes,
    };
  }

  /** The other hosts join this one. So all get the same state, and only one sees the key. */
  private restoreInputs({ source }: Restore): Inputs {
    const { draft, host } = this;
    const url = urlOf(host, "peer");
    const member = [
      `--name=${host.name}`,
      `--initial-cluster=${host.name}=${url}`,
      `--initial-advertise-peer-urls=${url}`,
    ];
    return {
      ...this.stagedInputs([...member, ...source]),
      ...(draft.has(backupKeyFile) && { key: draft.read(backupKeyFile).bytes }),
    };
  }

  private stagedInputs(args?: readonly string[]): Inputs {
    return {
      ...this.files(),
      ...this.settings!.staged(args),
      seconds: String(Math.ceil(this.waitMs / 1_000)),
    };
  }

  private names(): readonly string[] {
    return this.draft.filesIn(folderOf(this.host));
  }

  private files(names = this.names()): Inputs {
    const folder = folderOf(this.host);
    return Object.fromEntries(
      names.map((name) => [`files/${name}`, this.draft.read(`${folder}/${name}`).bytes]),
    );
  }

  private async request(verb: Verb, inputs: Inputs = {}): Promise<string> {
    if (this.session instanceof HostError) throw this.session;
    return this.session.request(verb, inputs);
  }
}

function dataDirInput(environment: Environment): Inputs {
  if (hasOneDataDir(environment)) return { "data-dir": dataDirOf(environment) };
  throw new HostError(
    "its settings keep data outside of one data directory, so move or restore them by hand",
    false,
  );
}
