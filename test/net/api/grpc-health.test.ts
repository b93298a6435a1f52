/** The health service for load balancers. If this fails, they stop using a member that they would use with etcd. */
import { expect, test } from "vitest";
import type {
  HealthCheckRequest,
  HealthCheckResponse,
  HealthListRequest,
  HealthListResponse,
} from "../../../src/gen/health.js";
import { HealthCheckResponse_ServingStatus as Status } from "../../../src/gen/health.js";
import {
  type CallContext,
  RpcStatus,
  type ServerStreamMethod,
  StatusCode,
  type UnaryMethod,
} from "../../../src/http2/rpc.js";
import { grpcHealthMethods, ServingStatus } from "../../../src/net/api/grpc-health.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { patientCall, servedByVoter } from "../../support/fakes/callers.js";

let refusal: string | undefined;
const server = new ServingStatus({ clock: nodeClock, refusal: () => refusal });
const [check, list, watch] = servedByVoter(grpcHealthMethods(server)) as unknown as readonly [
  UnaryMethod<HealthCheckRequest, HealthCheckResponse>,
  UnaryMethod<HealthListRequest, HealthListResponse>,
  ServerStreamMethod<HealthCheckRequest, HealthCheckResponse>,
];

test("the whole server is reported as serving, and a single service as unknown", () => {
  expect(check.handle({ service: "" }, patientCall)).toEqual({ status: Status.SERVING });
  expect(() => check.handle({ service: "etcdserverpb.KV" }, patientCall)).toThrow(
    new RpcStatus(StatusCode.NotFound, "unknown service"),
  );
  expect(list.handle({}, patientCall)).toEqual({ statuses: { "": { status: Status.SERVING } } });
});

async function openWatch(service: string) {
  const received: HealthCheckResponse[] = [];
  const sink = {
    write: (answer: HealthCheckResponse) => received.push(answer) > 0,
    drained: async () => {},
  };
  let cancel = (): void => {};
  const onCancel = (listener: () => void): void => {
    cancel = listener;
  };
  const call: CallContext = { ...patientCall, onCancel };
  const watching = { over: false };
  const ended = watch.handle({ service }, call, sink).then(() => {
    watching.over = true;
  });
  const end = (): Promise<void> => {
    cancel();
    return ended;
  };
  await new Promise((resolve) => setImmediate(resolve));
  return { received, watching, cancel: end };
}

test.for([
  ["", Status.SERVING],
  ["etcdserverpb.KV", Status.SERVICE_UNKNOWN],
] as const)(
  "a watch of %j gets the status at once, and lasts until the client cancels it",
  async ([service, status]) => {
    const { received, watching, cancel } = await openWatch(service);
    expect([received, watching.over]).toEqual([[{ status }], false]);
    await cancel();
  },
);

test("with StopGRPCServiceOnDefrag, clients that watch the health leave a member while it defragments", async () => {
  const { received, cancel } = await openWatch("");
  const others = await openWatch("etcdserverpb.KV");
  await server.stopDuring(async () => {
    expect(check.handle({ service: "" }, patientCall)).toEqual({ status: Status.NOT_SERVING });
  });
  // A defragmentation that fails ends it too.
  const failure = new Error("the disk is full");
  await expect(server.stopDuring(() => Promise.reject(failure))).rejects.toBe(failure);
  const { SERVING, NOT_SERVING } = Status;
  expect(received.map(({ status }) => status)).toEqual([SERVING, NOT_SERVING, SERVING, NOT_SERVING, SERVING]);
  expect(others.received).toHaveLength(1);
  await Promise.all([cancel(), others.cancel()]);
});

test("a member whose cluster hands over is not serving any more, and those who watch it know soon", async () => {
  const { received, cancel } = await openWatch("");
  refusal = "this cluster has handed over";
  expect(check.handle({ service: "" }, patientCall)).toEqual({ status: Status.NOT_SERVING });
  await expect.poll(() => received.at(-1)).toEqual({ status: Status.NOT_SERVING });
  refusal = undefined;
  await expect.poll(() => received.at(-1)).toEqual({ status: Status.SERVING });
  await cancel();
});
