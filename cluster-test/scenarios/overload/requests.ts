/** The kinds of requests that a flood can consist of. */
import { emptyBytes, utf8Bytes, utf8Text } from "../../../src/base/bytes.js";
import type { QuorateClient } from "../../../src/client/index.js";
import { putRequest, rangeRequest } from "../../../src/client/services/operation.js";
import type { MethodPath } from "../../../src/gen/descriptors.js";
import {
  AuthenticateRequest,
  Compare_CompareResult,
  Compare_CompareTarget,
  LeaseGrantRequest,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from "../../../src/gen/etcdserver.js";
import { JsonPool, type PlainConnection, type Target } from "../../clients/plain-connection.js";

export interface Requests {
  /** Each call has an id of its own, above zero. */
  send(connection: PlainConnection, id: number, timeoutMs: number | undefined): Promise<unknown>;
  /** The ids of the calls that took effect. Absent if calls leave no trace. */
  effects?(): Promise<ReadonlySet<number>>;
  /** Removes what the calls have left. If it is absent, the cluster is not used again. */
  undo?(): Promise<void>;
  /** Opens the connections that so many calls at once need. Otherwise the capacity would be that of handshakes. */
  open?(target: Target, calls: number): Promise<unknown>;
  close?(): void;
}

/** Prepares the cluster. */
export type RequestKind = (operator: QuorateClient, value: Buffer) => Promise<Requests>;

const prefix = "/flood/";
const listedKeys = 100;
const users = 100;

export function sendPut(
  connection: PlainConnection,
  key: string,
  value: string | Uint8Array,
  timeoutMs: number | undefined,
  lease = 0n,
): Promise<unknown> {
  const message = PutRequest.encode(putRequest(key, value, { lease })).finish();
  return connection.call("/etcdserverpb.KV/Put", message, timeoutMs);
}

function calls(path: MethodPath, encode: (id: number) => { finish(): Uint8Array }): Requests["send"] {
  return (connection, id, timeoutMs) => connection.call(path, encode(id).finish(), timeoutMs);
}

function writtenKeys(operator: QuorateClient): Required<Pick<Requests, "effects" | "undo">> {
  return {
    async effects() {
      const ids = new Set<number>();
      for await (const { kvs } of operator.kv.pages(prefix, { keysOnly: true }))
        for (const { key } of kvs) ids.add(Number(utf8Text(key).slice(prefix.length)));
      return ids;
    },
    async undo() {
      const { header } = await operator.kv.delete(prefix, { prefix: true });
      await operator.kv.compact(header!.revision, { physical: true });
    },
  };
}

export const puts: RequestKind = async (operator, value) => ({
  ...writtenKeys(operator),
  send: (connection, id, timeoutMs) => sendPut(connection, prefix + id, value, timeoutMs),
});

/** Creates a key unless it exists, as Kubernetes does. */
export const transactions: RequestKind = async (operator, value) => ({
  ...writtenKeys(operator),
  send: calls("/etcdserverpb.KV/Txn", (id) => {
    const key = utf8Bytes(prefix + id);
    const isAbsent = {
      ...{
        key,
        rangeEnd: emptyBytes,
        result: Compare_CompareResult.EQUAL,
        target: Compare_CompareTarget.MOD,
      },
      targetUnion: { $case: "modRevision", value: 0n } as const,
    };
    const put = { $case: "requestPut", value: putRequest(key, value, {}) } as const;
    return TxnRequest.encode({ compare: [isAbsent], success: [{ request: put }], failure: [] });
  }),
});

export const jsonPuts: RequestKind = async (operator, value) => {
  const pool = new JsonPool();
  const encoded = value.toString("base64");
  return {
    ...writtenKeys(operator),
    send: ({ target }, id, timeoutMs) =>
      pool.post(target, "/v3/kv/put", `{"key":"${btoa(prefix + id)}","value":"${encoded}"}`, timeoutMs),
    open: (target, length) =>
      Promise.all(Array.from({ length }, () => pool.post(target, "/v3/maintenance/status", "{}", undefined))),
    close: () => pool.close(),
  };
};

function reads(request: (id: number) => RangeRequest): RequestKind {
  return async (operator, value) => {
    await Promise.all(Array.from({ length: listedKeys }, (_, at) => operator.kv.put(prefix + at, value)));
    return {
      send: calls("/etcdserverpb.KV/Range", (id) => RangeRequest.encode(request(id))),
      undo: writtenKeys(operator).undo,
    };
  };
}

export const gets = reads((id) => rangeRequest(prefix + (id % listedKeys), {}));
export const lists = reads(() => rangeRequest(prefix, { prefix: true }));

export const grants: RequestKind = async (operator) => ({
  send: calls("/etcdserverpb.Lease/LeaseGrant", (id) =>
    LeaseGrantRequest.encode({ ID: BigInt(id), TTL: 3_600n }),
  ),
  effects: async () => new Set((await operator.leases.list()).leases.map(({ ID }) => Number(ID))),
});

/** All other clients go on as root, which their certificate names. */
export const logins: RequestKind = async ({ auth }) => {
  const nameOf = (id: number): string => `user-${id % users}`;
  const names = ["root", ...Array.from({ length: users }, (_, id) => nameOf(id))];
  await Promise.all(names.map((name) => auth.userAdd(name, { password: name })));
  await auth.roleAdd("root");
  await auth.userGrantRole("root", "root");
  await auth.enable();
  return {
    send: calls("/etcdserverpb.Auth/Authenticate", (id) =>
      AuthenticateRequest.encode({ name: nameOf(id), password: nameOf(id) }),
    ),
  };
};
