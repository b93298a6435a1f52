/** What the proxy knows of members: the list that it gives to clients, and the one that it uses itself. */

import type { Logger } from "../../base/logger.js";
import { newMessage } from "../../base/protobuf/new-message.js";
import { ClusterDefinition, Member, MemberListRequest, MemberListResponse } from "../../gen/etcdserver.js";
import { pathOf } from "../../http2/grpc/generated-codec.js";
import type { UnaryMethod } from "../../http2/rpc.js";
import type { ClusterLink } from "../../net/api/routing/cluster-link.js";
import { ask } from "./ask.js";
import type { ProxyAddress, ProxyRegister } from "./proxy-register.js";

/**
 * Answers with proxies in place of the members, as etcd's proxy does. Clients that read their endpoints from the cluster then stay
 * behind the proxies.
 */
export function proxiesAsMembers(
  own: ProxyAddress,
  register: ProxyRegister | undefined,
): UnaryMethod<Uint8Array, MemberListResponse> {
  return {
    kind: "unary",
    path: pathOf(ClusterDefinition, "memberList"),
    decode: (bytes) => bytes,
    encode: (response) => MemberListResponse.encode(response).finish(),
    handle: async () => {
      // A cluster with users does not let the proxy read or register.
      const registered = (await register?.list().catch(() => [])) ?? [];
      const proxies = registered.length === 0 ? [own] : registered;
      const members = proxies.map(({ name, address }) => newMessage(Member, { name, clientURLs: [address] }));
      return newMessage(MemberListResponse, { members });
    },
  };
}

/** `--endpoints-auto-sync-interval`: uses the members that have a vote now. */
export async function syncEndpoints(link: ClusterLink, log: Logger): Promise<void> {
  try {
    const request = newMessage(MemberListRequest, { linearizable: true });
    const { members } = await ask(link, [ClusterDefinition, "memberList"], request);
    const endpoints = members
      .filter(({ isLearner }) => !isLearner)
      .flatMap(({ clientURLs }) => clientURLs)
      .sort();
    if (endpoints.length === 0 || !link.setEndpoints(endpoints)) return;
    log.info("proxy/member-list", "the cluster has other endpoints", { endpoints });
  } catch (error) {
    log.warn("proxy/member-list", "failed to read the members of the cluster", { error });
  }
}
