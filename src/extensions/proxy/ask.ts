/** Calls that the proxy makes for itself, without a user. */

import { utf8Bytes } from "../../base/bytes.js";
import { newMessage } from "../../base/protobuf/new-message.js";
import { KVDefinition, RangeRequest } from "../../gen/etcdserver.js";
import {
  type CallName,
  type GeneratedService,
  pathOf,
  type RequestOf,
  type ResponseOf,
} from "../../http2/grpc/generated-codec.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";
import type { ClusterLink } from "../../net/api/routing/cluster-link.js";
import { cannotServe } from "../../net/api/routing/relay.js";
import { proxyLimits } from "./limits.js";

/** The call after a failed one goes to another member. Errors: RpcStatus. */
export async function ask<Service extends GeneratedService, Name extends CallName<Service>>(
  link: ClusterLink,
  [service, name]: readonly [Service, Name],
  request: RequestOf<Service, Name>,
  timeoutMs: number = proxyLimits.ownCallMs,
): Promise<ResponseOf<Service, Name>> {
  const { requestType, responseType } = service.methods[name]!;
  const channel = link.channel ?? (await link.connected(timeoutMs));
  const options = { timeoutMs, metadata: {} };
  try {
    const message = requestType.encode(request).finish();
    const answer = await channel.unary(pathOf(service, name), message, options);
    return responseType.decode(answer) as ResponseOf<Service, Name>;
  } catch (error) {
    const isLate = error instanceof RpcStatus && error.code === StatusCode.DeadlineExceeded;
    if (isLate || cannotServe(error)) link.leave(channel);
    throw error;
  }
}

/** Answers of a cluster that works, but does not let the proxy read: it has users. */
const refusals: readonly StatusCode[] = [
  StatusCode.PermissionDenied,
  StatusCode.Unauthenticated,
  StatusCode.InvalidArgument,
];

/** Checks that the cluster answers a read. Resolves with what is wrong, or with undefined. */
export async function clusterProblem(link: ClusterLink): Promise<string | undefined> {
  try {
    const request = newMessage(RangeRequest, { key: utf8Bytes("a") });
    await ask(link, [KVDefinition, "range"], request, proxyLimits.healthMs);
    return undefined;
  } catch (error) {
    if (!(error instanceof RpcStatus)) throw error;
    return refusals.includes(error.code) ? undefined : `GET ERROR:${error.message}`;
  }
}
