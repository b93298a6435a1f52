/** A model of the admin's directory. A file's digest is its content, such as "1,2" for a bundle with the first and the second CA. */
import type { ClusterStep, WantedState } from "../../../../src/cli/setup/apply/state.js";
import { type Host, type RotationPhase, rotationPhases } from "../../../../src/cli/setup/plan.js";

export const hostAt = (number: number, name = `m${number}`): Host => ({
  name,
  address: `10.0.0.${number}`,
  port: 2379,
});

export type Flags = Partial<Pick<WantedState, "dropsOldCa" | "setAside">>;

/** What a member does with each content of members.env, besides working. Only the first is seen by the check before a change. */
export const badSettings = {
  misspelt: "does not start",
  fatal: "exits",
  useless: "never gets ready",
  deaf: "refuses clients",
  lonely: "refuses its peers",
  forgetful: "saves no backups",
  worrying: "makes `why` complain",
} as const;

/** The same for a certificate, which a member reloads. */
export const badCertificates = { early: "does not start", foreign: "refuses clients" } as const;

/** What settings.env says besides the list of members. */
export function settingsIn(files: ReadonlyMap<string, string>): string {
  return files.get("settings.env")?.split(" ").slice(0, 2).join(" ") ?? "";
}

export class Directory {
  hosts: readonly Host[] = [];
  leaving: readonly Host[] = [];
  history: readonly string[] = ["ours"];
  setting = "usual";
  dataDir = "usual";
  certificate = "usual";
  /** The package "fatal" exits. */
  package = "first";
  renewals = 0;
  /** The newest CA. */
  ca = 1;
  phase: RotationPhase | undefined = undefined;
  generation = "";
  isRestoring = false;
  isCancelling = false;
  /** How often the members were told to ignore the backups of a restored cluster. */
  resumptions = 0;
  hasTarget = false;
  isNew = true;
  revokedUsers: readonly string[] = [];

  copy(): Directory {
    return Object.assign(new Directory(), this);
  }

  setHosts(hosts: readonly Host[]): void {
    this.leaving = [...this.leaving, ...this.hosts].filter(
      (old) => !hosts.some(({ name }) => name === old.name),
    );
    this.hosts = hosts;
  }

  filesOf(host: Host): ReadonlyMap<string, string> {
    const { ca, phase } = this;
    const issuer = phase === "trust" ? ca - 1 : ca;
    return new Map([
      ["settings.env", [host.name, host.address, ...this.hosts.map(({ address }) => address)].join(" ")],
      ["members.env", this.setting],
      ["resumptions.env", `${this.resumptions}`],
      ["data.env", this.dataDir],
      ["server.crt", this.certificate],
      ["peer-ca.crt", phase === "trust" || phase === "present" ? `${ca - 1},${ca}` : `${ca}`],
      ["peer.key", `${issuer}`],
      ["peer.crt", `${issuer} ${this.renewals}`],
      ["revoked.crl", this.revokedUsers.join()],
      ["generation", this.generation],
    ]);
  }

  wanted({ dropsOldCa = "not yet", setAside = [] }: Flags): WantedState {
    const hosts = this.hosts.map((host) => {
      const files = this.filesOf(host);
      return { ...host, files, settings: settingsIn(files) };
    });
    const version = [...hosts[0]!.files.values(), this.package].join();
    if (!this.history.at(-1)!.endsWith(`: ${version}`))
      this.history = [...this.history, `${this.history.length}: ${version}`];
    const { leaving, history, generation, isNew, revokedUsers, phase } = this;
    return {
      ...{ hosts, leaving, history, generation, isNew, revokedUsers, dropsOldCa, setAside },
      origin: this.isRestoring ? "restore" : isNew ? "bootstrap" : "none",
      hasTarget: this.hasTarget,
      isCancelling: this.isCancelling,
      assumedBackups: undefined,
      package: { digest: this.package, isNamed: false },
      rotation: phase && { phase, lacksApps: false },
    };
  }

  take(step: ClusterStep): void {
    const { kind } = step;
    if (kind === "note cancellation") {
      this.isCancelling = false;
      this.resumptions += Number(step.resumes);
    }
    if (kind === "note bootstrap") this.isNew = false;
    if (kind === "note departures") this.leaving = [];
    if (kind === "end restore") this.isRestoring = false;
    if (kind === "continue rotation") this.phase = rotationPhases[rotationPhases.indexOf(this.phase!) + 1];
  }
}
