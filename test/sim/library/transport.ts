/**
 * What stands in for HTTP/2 below the library: one connection to one member, over the simulated wires. All above it is real: the choice of
 * the endpoint, deadlines, and the decision whether a call is sent again.
 */
import { concatBytes } from "../../../src/base/bytes.js";
import type { Dial, Transport } from "../../../src/client/connection/endpoint-channel.js";
import { WatchRequest } from "../../../src/gen/etcdserver.js";
import {
  type CallEvents,
  type CallMetadata,
  GrpcChannel,
  type GrpcClientStream,
} from "../../../src/http2/client/client.js";
import { LostStatus } from "../../../src/http2/client/client-call.js";
import { RefusedStatus, RpcStatus, StatusCode } from "../../../src/http2/rpc.js";
import { toRpcStatus } from "../../../src/net/api/error-table.js";
import { StreamCall, type StreamCallDeps } from "../clients/stream-call.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { SiteName } from "../sites/link.js";
import { type Seat, urlOf, type Wires } from "../sites/wires.js";
import type { Meter } from "./meter.js";

const windowBytes = 65_536;

export interface TransportOptions {
  /** The members lack quorate's own calls. */
  readonly isEtcd: boolean;
  /** Undefined for the clients of the simulator itself. */
  readonly meter: Meter | undefined;
}

/** For a program in this site. */
export function dialFrom(site: SiteName, wires: Wires, transport: TransportOptions): Dial {
  return async (options) => {
    if ("path" in options) throw new TypeError("simulated members have no unix sockets");
    const seat: Seat = { site, process: undefined };
    const process = await wires.reach(seat, urlOf({ name: options.host }), options.connectTimeoutMs);
    if (process === undefined) throw new RpcStatus(StatusCode.Unavailable, "no connection");
    return new SimulatedTransport(seat, process, wires, transport);
  };
}

class SimulatedTransport implements Transport {
  closed = false;
  /** The real one: it needs nothing but `openStream`. */
  readonly unary = GrpcChannel.prototype.unary;
  /** Ends each running call. */
  private readonly running = new Set<(status: RpcStatus) => void>();

  constructor(
    private readonly seat: Seat,
    private readonly process: MemberProcess,
    private readonly wires: Wires,
    private readonly options: TransportOptions,
  ) {
    // The wires report a broken connection to its calls. This call never starts, and so hears of it also while no other one runs.
    wires.open(this.callOf({ received: () => {}, ended: () => {} }), seat, (text) => {
      this.closed = true;
      for (const end of [...this.running]) end(new LostStatus(StatusCode.Unavailable, text));
    });
  }

  drain(): void {
    this.closed = true;
  }

  openStream(path: string, metadata: CallMetadata, events: CallEvents, timeoutMs?: number): GrpcClientStream {
    const { running, process, wires } = this;
    const { meter, isEtcd } = this.options;
    const watchStreams = path === "/etcdserverpb.Watch/Watch" ? 1 : 0;
    const end = (status: RpcStatus): void => {
      if (!running.delete(end)) return;
      call.leave();
      clearTimeout(deadline);
      if (meter !== undefined) {
        meter.watchStreams -= watchStreams;
        if (path === "/etcdserverpb.KV/Txn" && status.code === StatusCode.Ok) meter.transactions++;
      }
      events.onEnd(status);
    };
    const call = this.callOf({
      received: ({ bytes }) => {
        if (meter !== undefined) meter.receivedBytes += bytes.length;
        events.onMessage(bytes);
      },
      ended: (error) =>
        end(error === undefined ? new RpcStatus(StatusCode.Ok, "") : toRpcStatus(error, rethrow)),
    });
    Object.assign(call, { metadata: (name: string) => metadata[name] });
    running.add(end);
    if (meter !== undefined) meter.watchStreams += watchStreams;
    if (meter !== undefined && path === "/etcdserverpb.Lease/LeaseTimeToLive")
      meter.listedMs = performance.now();
    const served = isEtcd && path.startsWith("/quorate.") ? "/unknown" : path;
    if (this.closed) queueMicrotask(() => end(new RefusedStatus(StatusCode.Unavailable, "no connection")));
    else call.start(() => wires.methodAt(process, served));
    const expire = (): void => end(new RpcStatus(StatusCode.DeadlineExceeded, "context deadline exceeded"));
    const deadline = timeoutMs === undefined ? undefined : setTimeout(expire, timeoutMs);
    return {
      write: (message) => {
        const bytes = message instanceof Uint8Array ? message : concatBytes(message);
        if (meter !== undefined) {
          meter.requests++;
          if (watchStreams > 0 && WatchRequest.decode(bytes).requestUnion?.$case === "createRequest")
            meter.watches++;
        }
        if (running.has(end)) call.send(bytes);
        return true;
      },
      end: () => {},
      pause: () => call.pauseReading(),
      resume: () => call.read(),
      cancel: () => end(new RpcStatus(StatusCode.Canceled, "context canceled")),
    };
  }

  private callOf(listener: Pick<StreamCallDeps, "received" | "ended">): StreamCall {
    const { seat, process, wires } = this;
    const way = { route: wires.route(seat, process), trace: wires.trace };
    return new StreamCall(process, { windowBytes }, { ...way, ...listener });
  }
}

function rethrow(error: unknown): never {
  throw error;
}
