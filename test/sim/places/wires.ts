/** Where calls travel: within a place, or over the line. Notices that a connection is broken, at both of its ends. */
import { utf8Bytes } from "../../../src/base/bytes.js";
import type { MemberProcess } from "../member-process.js";
import type { Scheduler } from "../scheduler.js";
import type { AnyStream } from "../services.js";
import type { Route, StreamCall } from "../stream-call.js";
import type { Trace } from "../trace.js";
import type { Line, PlaceName } from "./line.js";
import type { MemberServer } from "./member-server.js";

/** Who calls: a member, or a client without a simulated process. */
export interface Seat {
  readonly place: PlaceName;
  readonly process: MemberProcess | undefined;
}

export interface WiresDeps {
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly line: Line;
  /** What serves clients at a URL now. */
  readonly serverAt: (url: string) => MemberServer | undefined;
  readonly placeOf: (url: string) => PlaceName | undefined;
}

interface OpenCall {
  readonly seat: Seat;
  readonly crossesLine: boolean;
  readonly epoch: number;
  readonly lost: (text: string) => void;
}

/** Time that a message needs within a place. */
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
    const to = this.deps.placeOf(urlOf(process))!;
    return {
      toMember: (bytes, arrive) => this.travel({ from: seat.place, to, bytes }, process, arrive),
      toClient: (bytes, arrive) => this.travel({ from: to, to: seat.place, bytes }, seat.process, arrive),
    };
  }

  /** Returns the process that serves clients at `url`; undefined if there is none, or if it cannot be reached in this time. */
  reach(seat: Seat, url: string, timeoutMs: number): Promise<MemberProcess | undefined> {
    const { line, serverAt, placeOf } = this.deps;
    const to = placeOf(url);
    const known = this.connected.get(seat) ?? new Map();
    this.connected.set(seat, known);
    const standing = known.get(url);
    if (standing?.server.process.alive === true && (to === seat.place || standing.epoch === line.epoch))
      return Promise.resolve(standing.server.process);
    return new Promise((resolve) => {
      this.after(timeoutMs * 1_000, seat, () => resolve(undefined));
      if (to === undefined) return;
      const bytes = utf8Bytes(url).length;
      this.travel({ from: seat.place, to, bytes }, undefined, () => {
        const server = serverAt(url);
        this.travel({ from: to, to: seat.place, bytes }, seat.process, () => {
          if (server !== undefined) known.set(url, { server, epoch: line.epoch });
          resolve(server?.process);
        });
      });
    });
  }

  methodAt(process: MemberProcess, path: string): AnyStream {
    return this.deps.serverAt(urlOf(process))!.method(path);
  }

  /** `lost` is called if the connection breaks. */
  open(call: StreamCall, seat: Seat, lost: (text: string) => void): void {
    const crossesLine = this.deps.placeOf(urlOf(call.process)) !== seat.place;
    this.calls.set(call, { seat, crossesLine, epoch: this.deps.line.epoch, lost });
  }

  close(call: StreamCall): void {
    if (this.calls.delete(call)) call.leave();
  }

  private travel(
    { from, to, bytes }: { readonly from: PlaceName; readonly to: PlaceName; readonly bytes: number },
    process: MemberProcess | undefined,
    arrive: () => void,
  ): void {
    const { scheduler, line } = this.deps;
    if (from === to) scheduler.after(hopUs, process, arrive);
    else line.carry(from, bytes, () => (process === undefined ? arrive() : scheduler.as(process, arrive)));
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

  private problemOf({ process }: StreamCall, { seat, crossesLine, epoch }: OpenCall): string | undefined {
    const { line } = this.deps;
    if (seat.process?.alive === false) return "the caller has ended";
    if (crossesLine && line.cutUs > silentUsMax) return "keepalive ping failed to receive ACK within timeout";
    if (crossesLine && line.isCut) return undefined;
    if (!process.alive) return "error reading from server: EOF";
    return crossesLine && epoch !== line.epoch ? "read: connection reset by peer" : undefined;
  }
}

export function urlOf({ name }: { readonly name: string }): string {
  return `http://${name}:2379`;
}
