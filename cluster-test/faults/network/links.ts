/**
 * Relays on loopback between the members of a cluster. They cut and slow single directions, without root. A relay knows who
 * calls, also if the data is encrypted: our members have one for each other member (member-relays.mjs). Other programs share the
 * relay that stands at the advertised port of a member, and the system says whose the connection is.
 *
 * What is sent over a cut direction is not lost: it arrives after the cut, as TCP would send it again. A lost packet arrives
 * late, and so does all that follows it.
 *
 * The relay to a member that is down refuses connections, as its port would: members take that as evidence of a crash.
 */

import { connect, createServer, type Server, type Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { freePorts } from "../../../test/support/network/ports.js";
import type { MemberPlan } from "../../../test/support/processes/cluster.js";
import { SocketOwners } from "./socket-owner.js";

/** The option of Node.js that makes a member use the relays in QUORATE_RELAYS. */
export const memberRelaysOption = `--import=${fileURLToPath(new URL("member-relays.mjs", import.meta.url))}`;

/** A direction between two members. */
export type Route = readonly [from: number, to: number];

/** Undefined: it is not known yet who calls. */
type FindRoute = () => Route | undefined;

export interface LinkRule {
  readonly routes: readonly Route[];
  readonly cut: boolean;
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly lossRate: number;
}

const lookAgainMs = 500;
const reopenMs = 50;
/** Linux waits at least this long before it sends a packet again. */
const resendMs = 200;

export class Links {
  private readonly rules = new Set<LinkRule>();
  private readonly flows = new Set<Flow>();
  private readonly servers: Server[] = [];
  private readonly relays: (readonly string[])[] = [];

  private isClosed = false;

  private constructor() {}

  static async open(members: readonly MemberPlan[]): Promise<Links> {
    const links = new Links();
    for (const caller of members.keys()) {
      const others = [...members.entries()].filter(([at]) => at !== caller);
      const relays = others.map(async ([called, { advertisedPeerPort, peerPort }]) => {
        const route = [caller, called] as const;
        const [port] = (await freePorts(1)) as [number];
        await links.listen(() => () => route, peerPort, port);
        return `${advertisedPeerPort}:${port}`;
      });
      links.relays.push(await Promise.all(relays));
    }
    return links;
  }

  /** For members of any program. `pidOf` returns that of a running member. Linux only. */
  static async openShared(
    members: readonly MemberPlan[],
    pidOf: (member: MemberPlan) => number | undefined,
  ): Promise<Links> {
    const links = new Links();
    const owners = new SocketOwners(() => members.map(pidOf));
    for (const [called, { advertisedPeerPort, peerPort }] of members.entries()) {
      const routeOf = (near: Socket): FindRoute => {
        const acceptedAtMs = performance.now();
        return () => {
          const caller = owners.callerOf(near, acceptedAtMs);
          return caller === undefined ? undefined : [caller, called];
        };
      };
      await links.listen(routeOf, peerPort, advertisedPeerPort);
    }
    return links;
  }

  /** The relays of member `at`, as member-relays.mjs reads them. Empty where all members share them. */
  relaysOf(at: number): string {
    return this.relays[at]?.join() ?? "";
  }

  /** Rules add up. Returns a function that lifts this one. */
  impose(rule: LinkRule): () => void {
    this.rules.add(rule);
    return () => {
      this.rules.delete(rule);
      for (const flow of this.flows) flow.pump();
    };
  }

  /** Returns a function that ends the cut. */
  cut(routes: readonly Route[]): () => void {
    return this.impose({ routes, cut: true, delayMs: 0, jitterMs: 0, lossRate: 0 });
  }

  close(): void {
    this.isClosed = true;
    for (const server of this.servers) server.close();
    this.resetConnections();
  }

  resetConnections(): void {
    for (const flow of this.flows) flow.destroy();
  }

  forget(flow: Flow): void {
    this.flows.delete(flow);
  }

  /** Without rules, it does not matter who calls. */
  get hasRules(): boolean {
    return this.rules.size > 0;
  }

  isCut(route: Route): boolean {
    return this.rulesOf(route).some((rule) => rule.cut);
  }

  /** How long the next piece of data takes, in ms. */
  latency(route: Route): number {
    let sum = 0;
    for (const { delayMs, jitterMs, lossRate } of this.rulesOf(route))
      sum += delayMs + Math.random() * jitterMs + (Math.random() < lossRate ? resendMs : 0);
    return sum;
  }

  private rulesOf([from, to]: Route): readonly LinkRule[] {
    return [...this.rules].filter(({ routes }) =>
      routes.some((route) => route[0] === from && route[1] === to),
    );
  }

  /** Opens a relay from `port` to `peerPort`. */
  private async listen(routeOf: (near: Socket) => FindRoute, peerPort: number, port: number): Promise<void> {
    const server = createServer((near) => {
      const find = routeOf(near);
      const findBack = (): Route | undefined => {
        const [caller, called] = find() ?? [];
        return caller === undefined ? undefined : [called!, caller];
      };
      const far = connect(peerPort, "127.0.0.1");
      far.once("error", ({ code }: NodeJS.ErrnoException) => {
        if (code !== "ECONNREFUSED" || !server.listening) return;
        server.close();
        this.whenOpen(peerPort, () => server.listen(port, "127.0.0.1"));
      });
      const there = new Flow(near, far, this, find);
      const back = new Flow(far, near, this, findBack);
      near.on("data", (chunk: Buffer) => there.send(chunk));
      far.on("data", (chunk: Buffer) => back.send(chunk));
      for (const flow of [there, back]) this.flows.add(flow);
    });
    this.servers.push(server);
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject).listen(port, "127.0.0.1", resolve);
    });
  }

  private whenOpen(peerPort: number, then: () => void): void {
    if (this.isClosed) return;
    const probe = connect(peerPort, "127.0.0.1", () => {
      probe.destroy();
      if (!this.isClosed) then();
    });
    probe.once("error", () => setTimeout(() => this.whenOpen(peerPort, then), reopenMs));
  }
}

/** One direction of one connection. Raft bounds what waits here: a sender needs answers to go on. */
class Flow {
  private readonly waiting: { readonly chunk: Buffer; readonly dueMs: number }[] = [];
  private timer: NodeJS.Timeout | undefined;
  private ended = false;
  private route: Route | undefined;

  constructor(
    private readonly source: Socket,
    private readonly target: Socket,
    private readonly links: Links,
    private readonly findRoute: FindRoute,
  ) {
    source.setNoDelay(true);
    source.on("error", () => {});
    source.once("close", () => {
      this.ended = true;
      this.pump();
    });
  }

  send(chunk: Buffer): void {
    const route = this.routeNow();
    this.waiting.push({ chunk, dueMs: performance.now() + (route ? this.links.latency(route) : 0) });
    this.pump();
  }

  /** Passes on what is due. */
  pump(): void {
    while (!this.isHeld()) {
      const next = this.waiting[0];
      if (next === undefined) {
        if (this.ended) {
          this.target.end();
          this.links.forget(this);
        }
        return;
      }
      const waitMs = next.dueMs - performance.now();
      if (waitMs > 0) {
        this.pumpAfter(waitMs);
        return;
      }
      this.waiting.shift();
      if (this.target.writable) this.target.write(next.chunk);
    }
  }

  private isHeld(): boolean {
    if (!this.links.hasRules) return false;
    const route = this.routeNow();
    if (route === undefined) this.pumpAfter(lookAgainMs);
    return route === undefined || this.links.isCut(route);
  }

  private routeNow(): Route | undefined {
    if (this.links.hasRules) this.route ??= this.findRoute();
    return this.route;
  }

  private pumpAfter(ms: number): void {
    this.timer ??= setTimeout(() => {
      this.timer = undefined;
      this.pump();
    }, ms);
  }

  destroy(): void {
    clearTimeout(this.timer);
    this.source.destroy();
    this.target.destroy();
  }
}
