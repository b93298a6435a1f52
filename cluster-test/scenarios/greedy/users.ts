/** The users of the scenario: an administrator, the greedy one, and the modest one. */
import { utf8Bytes } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import * as pb from "../../../src/gen/etcdserver.js";
import type { GrpcChannel } from "../../../src/http2/client/client.js";
import {
  type CallName,
  type GeneratedMessage,
  type GeneratedService,
  pathOf,
  type RequestOf,
  type ResponseOf,
} from "../../../src/http2/grpc/generated-codec.js";
import { RpcStatus, StatusCode } from "../../../src/http2/rpc.js";
import { openChannel } from "../../../test/support/clients/open-channel.js";
import { patienceMs } from "../../../test/support/patience.js";
import { greedyKeys, greedyName } from "./draw.js";

const password = "secret";

/** A member that falls behind and gets a snapshot forgets its tokens. */
export function isLoggedOut(error: unknown): boolean {
  return error instanceof Error && error.message.includes("invalid auth token");
}

/** One connection. It repeats a call only if users changed while the call ran or its token has ended, as all clients of etcd do. */
export class User implements Disposable {
  token = "";

  private constructor(
    private readonly channel: GrpcChannel,
    private readonly name: string | undefined,
  ) {}

  /** Without a name, it does not log in. */
  static async connect(endpoint: string, name?: string): Promise<User> {
    const user = new User(await openChannel(endpoint, { receiveBytesMax: 2 ** 30 }), name);
    await user.logIn();
    return user;
  }

  async logIn(): Promise<void> {
    const { name } = this;
    if (name === undefined) return;
    this.token = (await this.call(pb.AuthDefinition, "authenticate", { name, password })).token;
  }

  async call<Service extends GeneratedService, Name extends CallName<Service>>(
    service: Service,
    name: Name,
    fields: Partial<RequestOf<Service, Name>>,
  ): Promise<ResponseOf<Service, Name>> {
    const method = service.methods[name]!;
    const request = method.requestType as GeneratedMessage<object>;
    const bytes = request.encode(newMessage(request, fields as object)).finish();
    while (true) {
      const hasToken = this.token !== "" && name !== "authenticate";
      const options = { timeoutMs: patienceMs, metadata: hasToken ? { token: this.token } : {} };
      try {
        const answer = await this.channel.unary(pathOf(service, name), bytes, options);
        return method.responseType.decode(answer) as ResponseOf<Service, Name>;
      } catch (error) {
        if (this.name !== undefined && isLoggedOut(error)) await this.logIn();
        else if (!(error instanceof RpcStatus && error.message.includes("revision of auth store is old")))
          throw error;
      }
    }
  }

  /** Sends the puts in one transaction. */
  putAll(puts: readonly Partial<pb.PutRequest>[]): Promise<pb.TxnResponse> {
    const success = puts.map(
      (put): pb.RequestOp => ({ request: { $case: "requestPut", value: newMessage(pb.PutRequest, put) } }),
    );
    return this.call(pb.KVDefinition, "txn", { success });
  }

  /** Resolves with the first event of a new watch. */
  firstEvent(key: Uint8Array, startRevision: bigint): Promise<void> {
    return new Promise((resolve, reject) => {
      const stream = this.channel.openStream(
        pathOf(pb.WatchDefinition, "watch"),
        { token: this.token },
        {
          onMessage: (bytes) => {
            const { events, canceled, cancelReason } = pb.WatchResponse.decode(bytes);
            if (canceled) reject(new Error(`the watch was refused: ${cancelReason}`));
            if (events.length === 0) return;
            resolve();
            stream.cancel();
          },
          onDrain: () => {},
          onEnd: reject,
        },
        patienceMs,
      );
      const value = newMessage(pb.WatchCreateRequest, { key, startRevision });
      stream.write(pb.WatchRequest.encode({ requestUnion: { $case: "createRequest", value } }).finish());
    });
  }

  /** Reads a snapshot to its end, and drops it. */
  snapshot(): Promise<void> {
    return new Promise((resolve, reject) => {
      const stream = this.channel.openStream(
        pathOf(pb.MaintenanceDefinition, "snapshot"),
        this.token === "" ? {} : { token: this.token },
        {
          onMessage: () => {},
          onDrain: () => {},
          onEnd: (status) => (status.code === StatusCode.Ok ? resolve() : reject(status)),
        },
        patienceMs,
      );
      stream.write(new Uint8Array());
      stream.end();
    });
  }

  close(): void {
    this.channel.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

export async function addUsers(endpoint: string): Promise<void> {
  using anybody = await User.connect(endpoint);
  const auth = pb.AuthDefinition;
  const ranges = { root: greedyKeys, greedy: greedyKeys, modest: { key: "m", rangeEnd: "n" } };
  for (const [name, { key, rangeEnd }] of Object.entries(ranges)) {
    const perm = { permType: Permission_Type.READWRITE, key: utf8Bytes(key), rangeEnd: utf8Bytes(rangeEnd) };
    await anybody.call(auth, "userAdd", { name, password });
    await anybody.call(auth, "roleAdd", { name });
    await anybody.call(auth, "roleGrantPermission", { name, perm });
    await anybody.call(auth, "userGrantRole", { user: name, role: name });
  }
  await anybody.call(auth, "authEnable", {});
}

/** A put, a get, a watch and a lease. Throws if one of them fails. */
export async function beModest(user: User): Promise<void> {
  const key = utf8Bytes("modest");
  const { ID: lease } = await user.call(pb.LeaseDefinition, "leaseGrant", { TTL: 600n });
  const { header } = await user.call(pb.KVDefinition, "put", { key, value: key, lease });
  const { kvs } = await user.call(pb.KVDefinition, "range", { key });
  if (kvs[0]?.modRevision !== header!.revision) throw new Error("the modest client did not read its write");
  await user.firstEvent(key, header!.revision);
  await user.call(pb.LeaseDefinition, "leaseRevoke", { ID: lease });
}

/** Deletes the users and roles that the greedy clients have added. `found` is called before the first is deleted. */
export async function deleteGreedyNames(root: User, found: () => void): Promise<void> {
  const isGreedy = (name: string): boolean => name.startsWith(greedyName);
  const users = (await root.call(pb.AuthDefinition, "userList", {})).users.filter(isGreedy);
  if (users.length > 0) found();
  for (const name of users) await root.call(pb.AuthDefinition, "userDelete", { name });
  const roles = (await root.call(pb.AuthDefinition, "roleList", {})).roles.filter(isGreedy);
  if (roles.length > 0) found();
  for (const role of roles) await root.call(pb.AuthDefinition, "roleDelete", { role });
}
