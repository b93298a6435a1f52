/** Two clusters, A and B, the link between them, and their clients. All of it runs on one thread, in the order that a seed gives. */
import { QuorateClient } from "../../../src/client/client.js";
import { Dice } from "../../support/dice.js";
import { Coverage } from "../checks/coverage.js";
import { type Violation, violationOf } from "../checks/violation.js";
import { MemberProcess } from "../machine/member-process.js";
import type { SimOptions } from "../options.js";
import { type Owner, Scheduler } from "../scheduler.js";
import { Trace } from "../trace.js";
import { type ClusterDeps, SimulatedCluster, startMs } from "./cluster.js";
import { SimulatedConnection } from "./connection.js";
import { type AnySite, Link, type SiteName } from "./link.js";
import type { SitesOptions } from "./options.js";
import { Origins } from "./origins.js";
import { Wires } from "./wires.js";

export const siteNames = ["a", "b"] as const;

export class World {
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly coverage = new Coverage();
  readonly origins = new Origins();
  readonly link: Link;
  readonly wires: Wires;
  readonly clusters: Record<SiteName, SimulatedCluster>;
  third: SimulatedCluster | undefined;
  violation: Violation | undefined;
  private readonly deps: ClusterDeps;

  /** The options of each cluster. */
  constructor(
    private readonly options: Readonly<Record<SiteName, SimOptions>>,
    { bug, faults }: Pick<SitesOptions, "bug" | "faults"> = { bug: undefined, faults: [] },
  ) {
    const scheduler = new Scheduler((owner) => this.afterEvent(owner));
    this.scheduler = scheduler;
    const trace = new Trace({ verbose: options.a.verbose, now: () => scheduler.nowUs });
    this.trace = trace;
    const link = new Link(scheduler);
    this.link = link;
    const clusterAt = (url: string): SimulatedCluster | undefined =>
      this.all.find(({ urls }) => urls.includes(url));
    this.wires = new Wires({
      scheduler,
      trace,
      link,
      serverAt: (url) => clusterAt(url)?.serverAt(url),
      // Also of a member that no longer exists.
      siteOf: (url) => this.all.find(({ name }) => url.startsWith(`http://${name}`))?.name,
    });
    const { coverage } = this;
    this.deps = {
      scheduler,
      coverage,
      trace,
      wires: () => this.wires,
      origins: this.origins,
      bug,
      faults,
      violated: (error: unknown) => this.violated(error),
    };
    this.clusters = {
      a: new SimulatedCluster("a", options.a, this.deps),
      b: new SimulatedCluster("b", options.b, this.deps),
    };
  }

  private get all(): readonly SimulatedCluster[] {
    const { a, b } = this.clusters;
    return this.third === undefined ? [a, b] : [a, b, this.third];
  }

  cluster(name: AnySite): SimulatedCluster {
    return name === "c" ? this.third! : this.clusters[name];
  }

  /** Destroys a cluster, and starts one with empty disks at its addresses. */
  replace(name: SiteName): SimulatedCluster {
    const next = this.renew(name);
    next.start();
    return next;
  }

  /** Destroys the cluster of a site. Returns one with empty disks at its addresses, which has not started. */
  renew(name: AnySite, members?: number): SimulatedCluster {
    const old = name === "c" ? this.third : this.clusters[name];
    old?.calm();
    old?.lose();
    const usual = this.options[name === "c" ? "b" : name];
    // With the same seed, it would draw the same id for its timeline.
    const seed = Dice.of(usual.seed, `${name} replaced at ${this.nowMs}`).below(2 ** 31);
    const next = new SimulatedCluster(name, { ...usual, seed, members: members ?? usual.members }, this.deps);
    if (name === "c") this.third = next;
    else this.clusters[name] = next;
    return next;
  }

  /** For a program in this site. */
  client(site: AnySite, endpoints: readonly string[]): QuorateClient {
    return new QuorateClient(this.connection(site, endpoints));
  }

  connection(site: AnySite, endpoints: readonly string[]): SimulatedConnection {
    return new SimulatedConnection(endpoints, { site, process: undefined }, this.wires);
  }

  /** The wall clock. */
  get nowMs(): number {
    return startMs + this.scheduler.nowUs / 1_000;
  }

  /** For programs outside of the simulated hosts. */
  pause(delayUs: number): Promise<void> {
    return new Promise((resolve) => this.scheduler.after(delayUs, undefined, resolve));
  }

  readonly isOver = (): boolean => this.violation !== undefined;

  /** Runs until `reached` is true or this much time has passed. Returns `reached`. */
  until(reached: () => boolean, withinUs: number): boolean {
    const { scheduler } = this;
    const limitUs = scheduler.nowUs + withinUs;
    const isOver = (): boolean => this.isOver() || reached();
    scheduler.run(limitUs, isOver);
    return reached();
  }

  violated(error: unknown): void {
    if (this.violation !== undefined) return;
    this.violation = violationOf(error);
    this.trace.event(`VIOLATION ${this.violation.message}`);
  }

  private afterEvent(owner: Owner | undefined): void {
    const { trace, scheduler } = this;
    if (!(owner instanceof MemberProcess)) {
      trace.note(scheduler.nowUs, 0);
      return;
    }
    trace.note(scheduler.nowUs, Number(owner.machine.id));
    this.all.find((cluster) => cluster.has(owner))?.afterEvent(owner);
  }
}
