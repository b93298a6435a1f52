/** The methods of a server by path, and the options that all calls share. */

import { type ErrorMapper, type RpcMethod, RpcStatus, StatusCode } from "../rpc.js";
import { type CallMeter, type CallRegistry, callMeter } from "./call-meter.js";

export interface GrpcServiceOptions {
  readonly methods: readonly RpcMethod[];
  /** Asked for a path that none of `methods` has. The calls of these methods are in no metric. */
  readonly otherMethod?: (path: string) => RpcMethod | undefined;
  readonly mapError: ErrorMapper;
  readonly receiveBytesMax: number;
}

export interface ServedMethod {
  readonly method: RpcMethod;
  readonly meter: CallMeter;
}

export class GrpcService {
  private readonly methods: Map<string, ServedMethod>;
  private readonly services: ReadonlySet<string>;

  constructor(
    readonly options: GrpcServiceOptions,
    calls: CallRegistry | undefined,
  ) {
    this.methods = new Map(
      options.methods.map((method) => [method.path, { method, meter: callMeter(method, calls) }]),
    );
    this.services = new Set(
      options.methods.map((method) => method.path.slice(1, method.path.lastIndexOf("/"))),
    );
  }

  find(path: string): ServedMethod | undefined {
    return this.methods.get(path) ?? this.findOther(path);
  }

  private findOther(path: string): ServedMethod | undefined {
    const method = this.options.otherMethod?.(path);
    if (method !== undefined) this.methods.set(path, { method, meter: callMeter(method, undefined) });
    return this.methods.get(path);
  }

  /** The status for an unknown method, with grpc-go's texts. */
  unknownMethod(path: string): RpcStatus {
    const slash = path.lastIndexOf("/");
    if (!path.startsWith("/") || slash === 0) {
      return new RpcStatus(StatusCode.Unimplemented, `malformed method name: ${JSON.stringify(path)}`);
    }
    const service = path.slice(1, slash);
    if (!this.services.has(service))
      return new RpcStatus(StatusCode.Unimplemented, `unknown service ${service}`);
    const method = path.slice(slash + 1);
    return new RpcStatus(StatusCode.Unimplemented, `unknown method ${method} for service ${service}`);
  }
}

/** The service of a port that serves HTTP alone. */
export const noCalls = new GrpcService(
  { methods: [], mapError: () => new RpcStatus(StatusCode.Unimplemented, ""), receiveBytesMax: 0 },
  undefined,
);
