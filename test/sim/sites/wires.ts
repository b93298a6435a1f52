/** Where calls travel: within a site, or over the link. Notices that a connection is broken, at both of its ends. */
import { utf8Bytes } from "../../../src/base/bytes.js";
import type { Route, StreamCall } from "../clients/stream-call.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { AnyStream } from "../machine/services.js";
import type { Scheduler } from "../scheduler.js";
import type { Trace } from "../trace.js";
import type { AnySite, Link, OneWay } from "./link.js";
import type { MemberServer } from "./member-server.js";

/** Who calls: a member, or a client without a simulated process. */
export interface Seat {
  readonly site: AnySite;
  readonly process: MemberProcess | undefined;
}

export interface WiresDeps {
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly link: Link;
  /** What serves clients at a URL now. */
  readonly serverAt: (url: string) => MemberServer | undefined;
  readonly siteOf: (url: string) => AnySite | undefined;
}

interface OpenCall {
  readonly seat: Seat;
  readonly crossesLink: boolean;
  readonly epoch: number;
  readonly lost: (text: string) => void;
}

/** Time that a message needs within a site. */
const hopUs = 150;
const lookEveryUs = 50_000;
/** Pings notice then that nothing comes any more (clientLimits). */
const silentUsMax = 16_000_000;

export class Wires {
  private readonly calls = new Map<StreamCall, OpenCall>();
  /** Connections that stand, by the seat and the URL. */
  private readonly connected = new WeakMap<
    Seat,
    Map<string, { readonly server: MemberServer; readonly epoch: number }>
  >();

  constructor(private readonly deps: WiresDeps) {
    this.look();
  }

  get trace(): Trace {
    return this.deps.trace;
  }

  after(delayUs: number, { process }: Seat, action: () => void): void {
    this.deps.scheduler.after(delayUs, process, action);
  }

  route(seat: Seat, process: MemberProcess): Route {
    const to = this.deps.siteOf(urlOf(process))!;
    return {
      toMember: (bytes, arrive) => this.travel({ from: seat.site, to, bytes }, process, arrive),
      toClient: (bytes, arrive) => this.travel({ from: to, to: seat.site, bytes }, seat.process, arrive),
    };
  }

  /** Returns the process that serves clients at `url`; undefined if there is none, or if it cannot be reached in this time. */
  reach(seat: Seat, url: string, timeoutMs: number): Promise<MemberProcess | undefined> {
    const { link, serverAt, siteOf } = this.deps;
    const to = siteOf(url);
    const known = this.connected.getOrInsert(seat, new Map());
    const standing = known.get(url);
    if (standing?.server.process.alive === true && (to === seat.site || standing.epoch === link.epoch))
      return Promise.resolve(standing.server.process);
    return new Promise((resolve) => {
      this.after(timeoutMs * 1_000, seat, () => resolve(undefined));
      const fault = this.faultTo(seat, url);
      if (to === undefined || fault === "dropped") return;
      const bytes = utf8Bytes(url).length;
      this.travel({ from: seat.site, to, bytes }, undefined, () => {
        const server = fault === undefined ? serverAt(url) : undefined;
        this.travel({ from: to, to: seat.site, bytes }, seat.process, () => {
          if (server !== undefined) known.set(url, { server, epoch: link.epoch });
          resolve(server?.process);
        });
      });
    });
  }

  /** Why a member cannot open a connection to `url`, although the link works. */
  faultTo({ site, process }: Seat, url: string): OneWay["how"] | undefined {
    const { link, siteOf } = this.deps;
    const isBlocked = process !== undefined && link.oneWay?.blocked === site && siteOf(url) !== site;
    return isBlocked ? link.oneWay?.how : undefined;
  }

  methodAt(process: MemberProcess, path: string): AnyStream {
    return this.deps.serverAt(urlOf(process))!.method(path);
  }

  /** `lost` is called if the connection breaks. */
  open(call: StreamCall, seat: Seat, lost: (text: string) => void): void {
    const crossesLink = this.deps.siteOf(urlOf(call.process)) !== seat.site;
    this.calls.set(call, { seat, crossesLink, epoch: this.deps.link.epoch, lost });
  }

  close(call: StreamCall): void {
    if (this.calls.delete(call)) call.leave();
  }

  private travel(
    { from, to, bytes }: { readonly from: AnySite; readonly to: AnySite; readonly bytes: number },
    process: MemberProcess | undefined,
    arrive: () => void,
  ): void {
    const { scheduler, link } = this.deps;
    if (from === to) scheduler.after(hopUs, process, arrive);
    else link.carry(from, bytes, () => (process === undefined ? arrive() : scheduler.as(process, arrive)));
  }

  private look(): void {
    const { scheduler } = this.deps;
    for (const [call, open] of this.calls) {
      const text = this.problemOf(call, open);
      if (text === undefined) continue;
      this.close(call);
      const { process } = open.seat;
      if (process === undefined) open.lost(text);
      else scheduler.as(process, () => open.lost(text));
    }
    scheduler.after(lookEveryUs, undefined, () => this.look());
  }

  private problemOf({ process }: StreamCall, { seat, crossesLink, epoch }: OpenCall): string | undefined {
    const { link } = this.deps;
    if (seat.process?.alive === false) return "the caller has ended";
    if (crossesLink && link.cutUs > silentUsMax) return "keepalive ping failed to receive ACK within timeout";
    if (crossesLink && link.isCut) return undefined;
    if (!process.alive) return "error reading from server: EOF";
    return crossesLink && epoch !== link.epoch ? "read: connection reset by peer" : undefined;
  }
}

export function urlOf({ name }: { readonly name: string }): string {
  return `http://${name}:2379`;
}
