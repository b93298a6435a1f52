/** Who is connected to this member: the service quorate.v1.Clients, and the metrics of stuck watchers. */

import { parseClientId } from "../../base/client-id.js";
import { switchFlag } from "../../base/flags/flag-spec.js";
import { type ClientCloseRequest, ClientListRequest, ClientsDefinition } from "../../gen/quorate.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";
import { generatedHeader } from "../../net/api/header.js";
import { type ServiceMethod, type UnaryService, unary } from "../../net/api/service.js";
import type { Extension, MemberExtensionContext } from "../../server/extension.js";
import { listClients } from "./client-list.js";
import { showStuck, stuckMetrics } from "./stuck-metrics.js";

/** Both calls are about this member alone, and work without a leader. */
const needs = { voter: false, caller: "admin", permissions: "stored" } as const;

export const clients: Extension = {
  flags: {
    title: "Clients",
    flags: [
      switchFlag(
        "metrics-name-clients",
        "Name stuck watchers, unhealthy services and their hosts, and the users and prefixes that have a limit, in /metrics, which needs no login. Not in etcd.",
      ),
    ],
  },
  metrics: stuckMetrics,
  configure: (values) => {
    const namesClients = values.bool("metrics-name-clients");
    return () => ({
      methods: (context) => [clientList(context), clientClose(context)],
      join: ({ member, registry }) => ({
        refreshMetrics: () => showStuck(registry.with(stuckMetrics), member, { namesClients }),
      }),
    });
  },
};

function clientList(context: MemberExtensionContext): UnaryService<ClientListRequest, readonly Uint8Array[]> {
  return {
    kind: "unary",
    path: "/quorate.v1.Clients/ClientList",
    json: ["clients/list"],
    needs,
    effect: "read",
    recheck: "never",
    logged: "refusals",
    decode: (bytes) => ClientListRequest.decode(bytes),
    encode: (parts) => parts,
    handle: (_request, _caller, call) => listClients(call, context),
  };
}

function clientClose({ member, connections }: MemberExtensionContext): ServiceMethod {
  const find = ({ id }: ClientCloseRequest) => {
    const named = parseClientId(id);
    return named?.member === member.memberId ? connections.find(named.number) : undefined;
  };
  return unary(ClientsDefinition, "clientClose", {
    json: ["clients/close"],
    // It frees memory.
    essential: true,
    needs,
    effect: "write",
    recheck: "never",
    logged: "each",
    // The record is written before the socket has closed.
    about: (request) => {
      const { peer = "", user = "" } = find(request) ?? {};
      return { client: request.id, address: peer, user };
    },
    checkShape: ({ id }) => {
      if (id.length > idLengthMax) throw noSuchClient;
    },
    handle: (request) => {
      const connection = find(request);
      if (connection === undefined) throw noSuchClient;
      connection.close();
      return { header: generatedHeader(member) };
    },
  });
}

/** A longer text is no ID, and would only fill the audit log. */
const idLengthMax = 32;
const noSuchClient = new RpcStatus(StatusCode.NotFound, "etcdserver: this member has no such connection");
