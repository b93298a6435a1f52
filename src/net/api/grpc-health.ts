/**
 * The standard health service (grpc.health.v1), used by load balancers and by etcd's own client. As in etcd, it reports
 * whether the server answers calls. It does not report whether the cluster has a leader; `/readyz` does. A learner refuses these
 * calls, as it refuses most others.
 *
 * A member whose cluster accepts no writes, because it follows another one or was demoted, is not serving. Nor is a member that
 * lags or is cut off, and knows a healthy one.
 */
import type { Clock } from "../../core/ports/clock.js";
import {
  HealthCheckRequest,
  HealthCheckResponse,
  HealthCheckResponse_ServingStatus,
  HealthDefinition,
} from "../../gen/health.js";
import { generatedCodec } from "../../http2/grpc/generated-codec.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";
import { type ServiceMethod, unary } from "./service.js";

/** The empty name means the whole server. As in etcd, there is no health status for a single service. */
const wholeServer = "";
const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = HealthCheckResponse_ServingStatus;

/** How often a watch looks whether the cluster accepts writes. */
const lookMs = 500;

export interface ServingDeps {
  readonly clock: Pick<Clock, "every">;
  /** Why clients should use another member or cluster; undefined: they should not. */
  readonly refusal: () => string | undefined;
}

export class ServingStatus {
  private absences = 0;
  private readonly watches = new Set<() => void>();

  constructor(private readonly deps: ServingDeps) {}

  get response(): HealthCheckResponse {
    const isServing = this.absences === 0 && this.deps.refusal() === undefined;
    return { status: isServing ? SERVING : NOT_SERVING };
  }

  /** Clients that check the health use other members until `work` is over. */
  async stopDuring(work: () => Promise<void>): Promise<void> {
    this.add(1);
    try {
      await work();
    } finally {
      this.add(-1);
    }
  }

  /** Calls `changed` now and after each change, until the result is called. */
  watch(changed: (response: HealthCheckResponse) => void): () => void {
    let last: HealthCheckResponse_ServingStatus | undefined;
    const look = (): void => {
      const { response } = this;
      if (response.status === last) return;
      last = response.status;
      changed(response);
    };
    look();
    this.watches.add(look);
    const stop = this.deps.clock.every(lookMs, look);
    return () => {
      stop();
      this.watches.delete(look);
    };
  }

  private add(absences: 1 | -1): void {
    this.absences += absences;
    for (const look of this.watches) look();
  }
}

export function grpcHealthMethods(server: ServingStatus): readonly ServiceMethod[] {
  const row = {
    json: [],
    needs: { voter: true, caller: "nothing", permissions: "none" },
    effect: "read",
    recheck: "never",
    isShort: () => true,
    logged: "refusals",
  } as const;
  const check = ({ service }: HealthCheckRequest): HealthCheckResponse => {
    if (service !== wholeServer) throw new RpcStatus(StatusCode.NotFound, "unknown service");
    return server.response;
  };
  return [
    unary(HealthDefinition, "check", {
      essential: true,
      ...row,
      handle: check,
    }),
    unary(HealthDefinition, "list", {
      ...row,
      handle: () => ({ statuses: { [wholeServer]: server.response } }),
    }),
    {
      kind: "serverStream",
      path: "/grpc.health.v1.Health/Watch",
      ...row,
      ...generatedCodec(HealthCheckRequest, HealthCheckResponse),
      handle: async ({ service }, _caller, call, sink) => {
        const isKnown = service === wholeServer;
        if (!isKnown) sink.write({ status: SERVICE_UNKNOWN });
        const end = isKnown ? server.watch((response) => sink.write(response)) : () => {};
        await new Promise<void>((resolve) => call.onCancel(resolve));
        end();
      },
    },
  ];
}
