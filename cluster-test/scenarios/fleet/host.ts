/** A host in this process: a web server and a registrar for each of its services, and an agent that asks for its reboots. */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import type { QuorateClient } from "../../../src/client/index.js";
import { RebootLock, type Registration, Services } from "../../../src/client/recipes/index.js";
import { askMs } from "../../../src/client/recipes/reboots/reboot-lock.js";
import { isTransient } from "../../../src/client/retry.js";
import { type FleetLockCall, fleetLock } from "../../../test/support/clients/fleet-lock-client.js";
import { httpGet } from "../../../test/support/clients/http-get.js";
import { patienceMs } from "../../../test/support/patience.js";
import { isQuietHost } from "../../../test/support/pauses.js";
import { poll, retried } from "../../../test/support/polling.js";
import type { HostNames } from "./host-names.js";
import { commonService, type HostPlan, minHealthyOf } from "./layout.js";
import { type FleetStore, patience } from "./store.js";

export type Release = "first" | "good" | "bad";

export interface HostDeps {
  readonly store: FleetStore;
  readonly names: HostNames;
  readonly checkIntervalMs: number;
  /** Ends all waits. */
  readonly signal: AbortSignal;
  readonly fail: (error: Error) => void;
}

/** The time without power, and the time that services then take to start. */
const rebootStepMs = 250;
/** A busy test host must not cost an instance its entry. */
const ttlSeconds = isQuietHost ? undefined : 120;

export const brokenReason = "HTTP status 503";

export class Host implements AsyncDisposable {
  /** What it runs. */
  release: Release = "first";
  reboots = 0;
  checks = 0;
  private client: QuorateClient | undefined;
  private servers: Server[] = [];
  private registrations: Registration[] = [];

  /** `ports` has one for each service. */
  constructor(
    readonly plan: HostPlan,
    private readonly ports: readonly number[],
    private readonly deps: HostDeps,
  ) {}

  get isUp(): boolean {
    return this.servers.length > 0;
  }

  get addresses(): readonly string[] {
    return this.ports.map((port) => `127.0.0.1:${port}`);
  }

  serves(service: string): boolean {
    return this.isUp && this.plan.services.includes(service) && !this.isBroken(service);
  }

  async boot(): Promise<void> {
    const { plan, deps } = this;
    deps.signal.throwIfAborted();
    this.client = deps.store.connectAs("host");
    if (plan.reportsEarly) await this.reportStart();
    await this.pause(rebootStepMs);
    this.servers = plan.services.map((service, at) =>
      createServer((_, response) => {
        response.writeHead(this.isBroken(service) ? 503 : 200).end(service);
      }).listen(this.ports[at], "127.0.0.1"),
    );
    await Promise.all(this.servers.map((server) => once(server, "listening")));
    for (const [at, service] of plan.services.entries())
      await this.persist(() => this.register(service, this.addresses[at]!));
    if (!plan.reportsEarly) await this.reportStart();
  }

  /** The power is off when this returns its promise. */
  async reboot(release: Release): Promise<void> {
    this.reboots++;
    await this.cutPower();
    await this.pause(rebootStepMs);
    this.release = release;
    await this.boot();
  }

  /** Resolves when the host may reboot. */
  async waitForTurn(): Promise<void> {
    if (this.plan.asksBy === "recipe") return this.lock.lock({ signal: this.deps.signal });
    while ((await this.ask()) !== undefined) await this.pause(askMs * (0.5 + Math.random()));
  }

  /** Asks until it has an answer. Returns why the host must wait, or undefined if it may reboot. */
  async ask(): Promise<string | undefined> {
    if (this.plan.asksBy === "fleetlock") return this.callFleetLock("pre-reboot");
    const answer = await this.persist(() => this.lock.tryLock());
    return answer.mayReboot ? undefined : answer.reason;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cutPower();
  }

  private get lock(): RebootLock {
    return new RebootLock(this.client!, { machine: this.plan.id, group: this.plan.group });
  }

  private isBroken(service: string): boolean {
    return this.release === "bad" && service === commonService;
  }

  /** The client closes first, so that no registrar can take its entries back. */
  private async cutPower(): Promise<void> {
    for (const server of this.servers.splice(0)) server.close().closeAllConnections();
    await this.client?.close();
    await Promise.all(this.registrations.splice(0).map((registration) => registration.close()));
  }

  private async register(service: string, address: string): Promise<void> {
    const { plan, deps } = this;
    const check = async (): Promise<void> => {
      const { status } = await httpGet(`http://${address}/`);
      this.checks++;
      if (status !== 200) throw new Error(`HTTP status ${status}`);
    };
    const registration = await deps.names.on(plan.name, () =>
      new Services(this.client!).register(service, address, {
        machine: plan.id,
        minHealthy: minHealthyOf(service),
        ttlSeconds,
        check,
        checkIntervalMs: deps.checkIntervalMs,
        checkTimeoutMs: patienceMs,
        onWarning: deps.fail,
      }),
    );
    this.registrations.push(registration);
  }

  private async reportStart(): Promise<void> {
    if (this.plan.asksBy === "recipe") return void (await this.persist(() => this.lock.unlock()));
    const refusal = await this.callFleetLock("steady-state");
    if (refusal !== undefined) throw new Error(`the start of ${this.plan.name} was refused: ${refusal}`);
  }

  /** Returns the text of a refusal. Like Zincati, it asks again if a member is down or has no leader. */
  private async callFleetLock(call: FleetLockCall): Promise<string | undefined> {
    const { plan, deps } = this;
    const send = async () => {
      deps.signal.throwIfAborted();
      const answer = await fleetLock(deps.store.fleetLockUrl(), call, plan, patienceMs).catch(
        () => undefined,
      );
      return answer?.status !== 503 && answer;
    };
    const { status, kind, value } = await poll(send, patience, () => `${plan.name}: no answer to ${call}`);
    if (status !== 200 && status !== 423) throw new Error(`${plan.name}: ${call}: ${kind}: ${value}`);
    return status === 200 ? undefined : value;
  }

  /** Repeats a step that the death of a member has broken, as systemd would. */
  private persist<Result>(step: () => Promise<Result>): Promise<Result> {
    return retried(step, patience, (error) => isTransient(error, "stream") && !this.deps.signal.aborted);
  }

  private pause(ms: number): Promise<void> {
    return delay(ms, undefined, { signal: this.deps.signal });
  }
}
