/** The controller manager and the scheduler. One that exits is started again, as a kubelet would do it. */
import { dirname } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { TestProcess } from "../../../test/support/processes/child-process.js";
import type { KubernetesPrograms } from "../../../test/support/tools/kubernetes.js";
import type { KubeApiServer } from "./api-server.js";
import { type LeadFigures, leadFigures, type Renewal } from "./leads.js";
import { Mirror } from "./mirror.js";
import type { Lease } from "./objects.js";

/** Each has a Lease of its name. */
export const controllerNames = ["kube-controller-manager", "kube-scheduler"] as const;
export type ControllerName = (typeof controllerNames)[number];

/** They listen on no port. With their default rate of requests, the store would be almost idle. */
const commonArgs = ["--secure-port=0", "--leader-elect", "--kube-api-qps=2000", "--kube-api-burst=4000"];
const restartMs = 1_000;

class Controller {
  readonly renewals: Renewal[] = [];
  exits = 0;
  /** Rejects if a process ends that has never led: another start would not help. */
  readonly ended: Promise<void>;
  private process: TestProcess | undefined;
  private stopped = false;

  constructor(
    readonly name: ControllerName,
    spawn: () => TestProcess,
    log: (line: string) => void,
  ) {
    this.ended = this.keepRunning(spawn, log);
  }

  note(lease: Lease | undefined): void {
    const { holderIdentity: holder, renewTime } = lease?.spec ?? {};
    if (!holder || renewTime === undefined) return;
    const atMs = Date.parse(renewTime);
    if (atMs !== this.renewals.at(-1)?.atMs) this.renewals.push({ holder, atMs });
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.process?.kill();
  }

  private async keepRunning(spawn: () => TestProcess, log: (line: string) => void): Promise<void> {
    while (!this.stopped) {
      const renewalsBefore = this.renewals.length;
      this.process = spawn();
      await this.process.exited;
      if (this.stopped) return;
      const { stderr } = this.process;
      if (this.renewals.length === renewalsBefore)
        throw new Error(`${this.name} has ended:\n${stderr.tail(20)}`);
      this.exits++;
      log(`${this.name} has ended: ${stderr.tail(1)}`);
      await delay(restartMs);
    }
  }
}

export class Controllers {
  /** Rejects if a controller cannot run, or if its Lease cannot be watched. */
  readonly ended: Promise<unknown>;
  private readonly all: readonly Controller[];
  private readonly leases: Mirror<Lease>;
  private readonly watching = new AbortController();

  constructor(
    { paths }: KubernetesPrograms,
    server: KubeApiServer,
    kubeconfig: string,
    log: (line: string) => void,
  ) {
    const ownArgs: Record<ControllerName, readonly string[]> = {
      // By default, it creates this directory below /usr.
      "kube-controller-manager": [`--flex-volume-plugin-dir=${dirname(kubeconfig)}/volume-plugins`],
      "kube-scheduler": [],
    };
    this.all = controllerNames.map((name) => {
      const args = [`--kubeconfig=${kubeconfig}`, ...commonArgs, ...ownArgs[name]];
      return new Controller(name, () => new TestProcess(paths[name], args), log);
    });
    const path = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
    this.leases = new Mirror(server, path, this.watching.signal);
    this.leases.observe(() => {
      for (const controller of this.all) controller.note(this.leases.objects.get(controller.name));
    });
    this.ended = Promise.all([this.leases.ended, ...this.all.map(({ ended }) => ended)]);
  }

  /** Resolves when each has renewed its Lease after this call. */
  renewed(): Promise<void> {
    const nowMs = Date.now();
    return this.leases.until(() => this.all.every(({ renewals }) => (renewals.at(-1)?.atMs ?? 0) > nowMs));
  }

  figures(): Readonly<Record<ControllerName, LeadFigures>> {
    if (this.leases.relists > 0) throw new Error("the watch of the Leases has missed renewals");
    const entries = this.all.map((controller) => [controller.name, leadFigures(controller)]);
    return Object.fromEntries(entries);
  }

  async stop(): Promise<void> {
    this.watching.abort();
    await Promise.all(this.all.map((controller) => controller.stop()));
  }
}
