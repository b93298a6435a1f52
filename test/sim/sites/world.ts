/** Two clusters, A and B, the link between them, and their clients. All of it runs on one thread, in the order that a seed gives. */

import { QuorateClient } from "../../../src/client/client.js";
import { Dice } from "../../support/dice.js";
import { MemberProcess } from "../machine/member-process.js";
import type { SimOptions } from "../options.js";
import { Run } from "../runner/run.js";
import type { RunOptions } from "../runner/simulator.js";
import type { Owner } from "../scheduler.js";
import { type ClusterDeps, SimulatedCluster, startMs } from "./cluster.js";
import { SimulatedConnection } from "./connection.js";
import { type AnySite, Link, type SiteName } from "./link.js";
import type { SitesOptions } from "./options.js";
import { Origins } from "./origins.js";
import { Wires } from "./wires.js";

export const siteNames = ["a", "b"] as const;

export class World extends Run<RunOptions> {
  readonly origins = new Origins();
  readonly link: Link;
  readonly wires: Wires;
  readonly clusters: Record<SiteName, SimulatedCluster>;
  third: SimulatedCluster | undefined;
  private readonly deps: ClusterDeps;

  constructor(
    private readonly clusterOptions: Readonly<Record<SiteName, SimOptions>>,
    { bug, faults }: Pick<SitesOptions, "bug" | "faults"> = { bug: undefined, faults: [] },
  ) {
    super(clusterOptions.a);
    const { scheduler, trace, coverage, violated } = this;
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
    this.deps = {
      scheduler,
      coverage,
      trace,
      wires: () => this.wires,
      origins: this.origins,
      bug,
      faults,
      violated,
    };
    this.clusters = {
      a: new SimulatedCluster("a", clusterOptions.a, this.deps),
      b: new SimulatedCluster("b", clusterOptions.b, this.deps),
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
    const usual = this.clusterOptions[name === "c" ? "b" : name];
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

  protected override afterEvent(owner: Owner | undefined): void {
    if (!(owner instanceof MemberProcess)) {
      super.afterEvent(owner);
      return;
    }
    this.trace.note(this.scheduler.nowUs, Number(owner.machine.id));
    this.all.find((cluster) => cluster.has(owner))?.afterEvent(owner);
  }
}
