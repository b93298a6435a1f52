/** Programs beside the member, `etcd <name> …`. Like extensions.ts, this file alone knows them. Each is loaded when it starts. */
import type { FlagSpec } from "../base/flags/flag-spec.js";

interface Program {
  readonly name: string;
  /** The text for `etcd --help`. */
  readonly help: string;
  flags(): Promise<readonly FlagSpec[]>;
  /** `args` follow the name. */
  run(args: readonly string[]): Promise<void>;
}

export const programs: readonly Program[] = [
  {
    name: "gateway",
    help: "Run a TCP proxy in front of the members.",
    flags: async () => (await import("../extensions/proxy/flags.js")).gateway.flags,
    run: async (args) => (await import("../extensions/proxy/gateway.js")).runGateway(args),
  },
  {
    name: "grpc-proxy",
    help: "Run a gRPC proxy that forwards calls and coalesces watches.",
    flags: async () => (await import("../extensions/proxy/flags.js")).grpcProxy.flags,
    run: async (args) => (await import("../extensions/proxy/run-proxy.js")).runProxy(args),
  },
];
