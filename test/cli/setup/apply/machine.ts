/** A model of one host, and of what the agent does there. */
import type { HostStep, Trial } from "../../../../src/cli/setup/apply/state.js";
import type { Host } from "../../../../src/cli/setup/plan.js";
import type { Dice } from "../../../support/dice.js";
import { type Directory, settingsIn } from "./directory.js";

export interface Cluster {
  readonly origin: "bootstrap" | "restore" | "stranger";
  members: { readonly host: Host; isLearner: boolean }[];
  size: number;
  users: readonly string[];
  revision: number;
  leader?: Machine | undefined;
}

/** No folder has it. */
export const ownFile = "/etc/default/quorate";

type Files = ReadonlyMap<string, string>;
/** An interruption can come between any two. */
export type Parts = readonly (() => void)[];

export class Machine {
  /** Off: the member is down too. Without SSH, it still serves. */
  condition: "up" | "off" | "no ssh" = "up";
  files = new Map<string, string>();
  history: readonly string[] = [];
  package: string | undefined = undefined;
  /** By data directory. */
  readonly stores = new Map<string | undefined, Cluster | undefined>();
  readonly setAside: { readonly generation: string | undefined; readonly data: Cluster | undefined }[] = [];
  trial: (Trial & Pick<Machine, "files" | "package"> & { readonly isRestart: boolean }) | undefined =
    undefined;
  isEnabled = false;
  isUnserved = false;
  knowsCluster = false;
  /** What the process has started with; undefined while it is stopped. */
  process: { readonly files: Files; readonly package: string; ticksToReady: number } | undefined = undefined;

  constructor(public address: string) {}

  get name(): string {
    return this.files.get("settings.env")?.split(" ")[0] ?? "";
  }

  get data(): Cluster | undefined {
    return this.stores.get(this.files.get("data.env"));
  }

  set data(cluster: Cluster | undefined) {
    this.stores.set(this.files.get("data.env"), cluster);
  }

  /** That of the running member. */
  get setting(): string | undefined {
    return this.process?.files.get("members.env");
  }

  /** The addresses in the list of members with which it has started. */
  get initialAddresses(): readonly string[] | undefined {
    return this.process?.files.get("settings.env")?.split(" ").slice(2);
  }

  /** It listens at the address of its settings. */
  get isListening(): boolean {
    return (
      this.condition !== "off" && this.process?.files.get("settings.env")?.split(" ")[1] === this.address
    );
  }

  get admitsClients(): boolean {
    const settings = [this.setting, this.process?.files.get(ownFile)];
    return !settings.includes("deaf") && this.files.get("server.crt") === "usual";
  }

  get isRestartDue(): boolean {
    const { process, files } = this;
    if (process === undefined) return false;
    const needsNoRestart = ["peer.crt", "server.crt", "revoked.crl", "settings.env"];
    const differs = [...files].some(
      ([name, text]) => !needsNoRestart.includes(name) && process.files.get(name) !== text,
    );
    return differs || process.package !== this.package || settingsIn(process.files) !== settingsIn(files);
  }

  start(dice: Dice): void {
    const { files } = this;
    const setting = files.get("members.env")!;
    const hasPair = files.get("peer.crt")?.split(" ")[0] === files.get("peer.key");
    const canStart = hasPair && ![setting, this.package].some((one) => one === "fatal" || one === "misspelt");
    const ticksToReady = setting === "useless" ? Infinity : dice.below(4);
    this.process =
      canStart && this.package !== undefined
        ? { files: new Map(files), package: this.package, ticksToReady }
        : undefined;
  }

  /** `restore` gives this machine the restored data. */
  partsOf(step: HostStep, directory: Directory, dice: Dice, restore: () => void): Parts {
    const files = directory.filesOf(step.host);
    const copy = (names: Iterable<string>) => () => {
      for (const name of names) this.files.set(name, files.get(name)!);
    };
    const set = (change: Partial<Machine>) => () => void Object.assign(this, change);
    const [stop, start, endTrial] = [
      set({ process: undefined }),
      () => this.start(dice),
      set({ trial: undefined }),
    ];
    const retire = [endTrial, set({ isEnabled: false }), stop];
    const install = set("withPackage" in step && step.withPackage ? { package: directory.package } : {});
    const earlier = { files: new Map(this.files), package: this.package, isRestart: step.kind !== "reload" };
    const beginTrial = set({
      trial: "trial" in step && step.trial ? { ...step.trial, ...earlier } : undefined,
    });
    switch (step.kind) {
      case "claim":
        return [set({ history: directory.history, knowsCluster: this.knowsCluster || !directory.isNew })];
      case "retire":
        return retire;
      case "set aside": {
        const move = () => {
          this.setAside.push({ generation: step.generation, data: this.data });
          Object.assign(this, { data: undefined, isUnserved: false });
        };
        return [...retire, move, set(step.withFiles ? { files: new Map(), history: [] } : {})];
      }
      case "bring back": {
        const at = this.setAside.findLastIndex(({ generation }) => generation === directory.generation);
        return [
          ...retire,
          copy(["generation"]),
          () => Object.assign(this, { data: this.setAside.splice(at, 1)[0]!.data }),
        ];
      }
      case "reload":
        return [beginTrial, copy(step.files)];
      case "start":
      case "restart":
        return [
          beginTrial,
          stop,
          install,
          copy(files.keys()),
          set({ isEnabled: true, isUnserved: false }),
          start,
        ];
      case "confirm":
        return [endTrial];
      case "undo": {
        const { files: kept, package: keptPackage, isRestart } = this.trial!;
        const back = [set({ package: keptPackage }), set({ files: new Map(kept) })];
        return isRestart ? [stop, ...back, start, endTrial] : [...back, endTrial];
      }
      case "prepare restore":
        return [install];
      case "restore":
        return [...retire, install, copy(files.keys()), set({ isUnserved: true }), restore];
    }
  }
}
