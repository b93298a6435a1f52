/** Calls one member with the generated codecs, without retries or failover. */

import { newMessage } from "../../../src/base/protobuf/new-message.js";
import type { MethodPath } from "../../../src/gen/descriptors.js";
import * as pb from "../../../src/gen/etcdserver.js";
import { DeleteRangeRequest, DeleteRangeResponse } from "../../../src/gen/etcdserver.js";
import type { GrpcChannel } from "../../../src/http2/client/client.js";
import { patienceMs } from "../patience.js";
import { poll } from "../polling.js";
import { openChannel } from "./open-channel.js";

interface Codec<Message> {
  encode(message: Message): { finish(): Uint8Array };
  decode(bytes: Uint8Array): Message;
}

export class RawClient {
  private constructor(private readonly channel: GrpcChannel) {}

  static async connect(endpoint: string): Promise<RawClient> {
    return new RawClient(await openChannel(endpoint));
  }

  async call<Request, Response>(
    path: MethodPath,
    request: Codec<Request>,
    response: Codec<Response>,
    message: Request,
    timeoutMs = patienceMs,
  ): Promise<Response> {
    const bytes = request.encode(message).finish();
    return response.decode(await this.channel.unary(path, bytes, { timeoutMs, metadata: {} }));
  }

  grant(ID: bigint, ttlSeconds: number | bigint): Promise<pb.LeaseGrantResponse> {
    const request = { ID, TTL: BigInt(ttlSeconds) };
    return this.call("/etcdserverpb.Lease/LeaseGrant", pb.LeaseGrantRequest, pb.LeaseGrantResponse, request);
  }

  revoke(ID: bigint): Promise<pb.LeaseRevokeResponse> {
    return this.call("/etcdserverpb.Lease/LeaseRevoke", pb.LeaseRevokeRequest, pb.LeaseRevokeResponse, {
      ID,
    });
  }

  timeToLive(ID: bigint): Promise<pb.LeaseTimeToLiveResponse> {
    const path = "/etcdserverpb.Lease/LeaseTimeToLive";
    const request = { ID, keys: true };
    return this.call(path, pb.LeaseTimeToLiveRequest, pb.LeaseTimeToLiveResponse, request);
  }

  async leases(): Promise<readonly bigint[]> {
    const path = "/etcdserverpb.Lease/LeaseLeases";
    const { leases } = await this.call(path, pb.LeaseLeasesRequest, pb.LeaseLeasesResponse, {});
    return leases.map(({ ID }) => ID);
  }

  /** Sends one keep-alive for each id, on one stream. Resolves with the TTLs in the order of the answers. */
  keepAlive(ids: readonly bigint[]): Promise<readonly bigint[]> {
    return new Promise((resolve, reject) => {
      const answers: bigint[] = [];
      const stream = this.channel.openStream(
        "/etcdserverpb.Lease/LeaseKeepAlive",
        {},
        {
          onMessage: (bytes) => answers.push(pb.LeaseKeepAliveResponse.decode(bytes).TTL),
          onDrain: () => {},
          onEnd: (status) => (status.code === 0 ? resolve(answers) : reject(status)),
        },
      );
      for (const ID of ids) stream.write(pb.LeaseKeepAliveRequest.encode({ ID }).finish());
      stream.end();
    });
  }

  put(key: string, lease = 0n): Promise<pb.PutResponse> {
    const request = newMessage(pb.PutRequest, { key: Buffer.from(key), value: Buffer.from("v"), lease });
    return this.call("/etcdserverpb.KV/Put", pb.PutRequest, pb.PutResponse, request);
  }

  delete(key: string): Promise<DeleteRangeResponse> {
    const request = newMessage(DeleteRangeRequest, { key: Buffer.from(key) });
    return this.call("/etcdserverpb.KV/DeleteRange", DeleteRangeRequest, DeleteRangeResponse, request);
  }

  /** Returns the number of keys that begin with `prefix`. */
  async count(prefix: string): Promise<number> {
    const range = {
      key: Buffer.from(prefix),
      rangeEnd: Buffer.from(`${prefix}\xff`, "latin1"),
      countOnly: true,
    };
    const request = newMessage(pb.RangeRequest, range);
    return Number(
      (await this.call("/etcdserverpb.KV/Range", pb.RangeRequest, pb.RangeResponse, request)).count,
    );
  }

  status(): Promise<pb.StatusResponse> {
    return this.call("/etcdserverpb.Maintenance/Status", pb.StatusRequest, pb.StatusResponse, {});
  }

  openStream: GrpcChannel["openStream"] = (path, metadata, events) =>
    this.channel.openStream(path, metadata, events);

  close(): void {
    this.channel.close();
  }
}

/** Runs `task` for 0 … count − 1, `atOnce` of them in parallel. */
export async function inParallel(
  count: number,
  atOnce: number,
  task: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await task(next++);
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
}

/** Polls until `yes` resolves with true. Resolves with the time that this took, in ms. */
export async function until(yes: () => Promise<boolean>, limitMs = patienceMs): Promise<number> {
  const startedMs = performance.now();
  await poll(yes, { timeoutMs: limitMs, pauseMs: 20 }, () => `not true within ${limitMs} ms`);
  return performance.now() - startedMs;
}
