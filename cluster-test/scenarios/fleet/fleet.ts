/** The hosts and their client. Each reboot is judged by what the hosts really do, and not by what the store says about them. */
import { setMaxListeners } from "node:events";
import { handTo } from "../../../test/support/cleanup.js";
import { freePorts } from "../../../test/support/network/ports.js";
import { Gateway } from "./gateway.js";
import { Host, type Release } from "./host.js";
import { HostNames } from "./host-names.js";
import { groups, minHealthyOf, planHosts } from "./layout.js";
import type { FleetStore } from "./store.js";

export interface FleetOptions {
  readonly hosts: number;
  /** Of each group. */
  readonly slots: number;
  readonly drainMs: number;
  readonly checkIntervalMs: number;
  readonly log: (line: string) => void;
}

/** Hosts that are switched on together at first. */
const firstBootsMax = 20;

export class Fleet {
  /** The most hosts that were down at once. */
  downMax = 0;

  private constructor(
    readonly store: FleetStore,
    readonly hosts: readonly Host[],
    readonly gateway: Gateway,
    readonly options: FleetOptions,
    /** Aborted with the first violation, and at the end. */
    readonly ended: AbortSignal,
  ) {}

  static async start(store: FleetStore, options: FleetOptions): Promise<Fleet & AsyncDisposable> {
    await using cleanup = new AsyncDisposableStack();
    const ending = new AbortController();
    const { signal } = ending;
    setMaxListeners(0, signal);
    const fail = (error: unknown): void => ending.abort(error);
    const { checkIntervalMs } = options;
    const deps = { store, names: cleanup.use(new HostNames()), checkIntervalMs, signal, fail };
    const hosts: Host[] = [];
    for (const plan of planHosts(options.hosts))
      hosts.push(cleanup.use(new Host(plan, await freePorts(plan.services.length), deps)));
    const gateway = new Gateway(cleanup.use(store.connectAs("gateway")), options.drainMs, options.log);
    cleanup.defer(() => ending.abort());
    const fleet = new Fleet(store, hosts, gateway, options, signal);
    await fleet.setSlots(() => options.slots);
    for (let at = 0; at < hosts.length; at += firstBootsMax)
      await Promise.all(hosts.slice(at, at + firstBootsMax).map((host) => host.boot()));
    gateway.run(signal).catch(fail);
    return handTo(cleanup, fleet);
  }

  async setSlots(slotsOf: (group: string) => number): Promise<void> {
    const drain = `--drain=${this.options.drainMs}ms`;
    for (const group of groups)
      await this.store.command("reboot", "group", "set", group, `--slots=${slotsOf(group)}`, drain);
  }

  /** Reboots a host that was told to. Throws if it should not have been. */
  async reboot(host: Host, release: Release): Promise<void> {
    const { name, group, services } = host.plan;
    const { slots, drainMs } = this.options;
    const refuse = (why: string): never => {
      throw new Error(`${name} was told to reboot, although ${why}`);
    };
    const others = this.hosts.filter((other) => other !== host);
    const down = others.filter(({ isUp }) => !isUp);
    if (down.filter(({ plan }) => plan.group === group).length >= slots)
      refuse(`${slots} hosts of its group are down`);
    for (const service of services) {
      const left = others.filter((other) => other.serves(service)).length;
      if (left < minHealthyOf(service)) refuse(`that leaves ${service} with ${left} instances`);
    }
    for (const address of host.addresses) {
      const agoMs = Math.ceil(performance.now() - this.gateway.lastListedMs(address));
      if (agoMs < drainMs) refuse(`${address} was in discovery ${agoMs} ms ago`);
    }
    this.downMax = Math.max(this.downMax, down.length + 1);
    await host.reboot(release);
  }

  /** Rejects as soon as a client or a registrar has seen a violation. */
  async watching<Result>(work: Promise<Result>): Promise<Result> {
    const { ended } = this;
    const violation = new Promise<never>((_, reject) => {
      if (ended.aborted) reject(ended.reason);
      ended.addEventListener("abort", () => reject(ended.reason));
    });
    return Promise.race([violation, work]);
  }
}
