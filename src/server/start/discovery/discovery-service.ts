/** A small client of the etcd cluster in which the members of a new cluster find each other. */

import { utf8Bytes, utf8Text } from "../../../base/bytes.js";
import { prefixSpan } from "../../../base/collections/key-interval.js";
import { silentLogger } from "../../../base/logger.js";
import { newMessage } from "../../../base/protobuf/new-message.js";
import type { MethodPath } from "../../../gen/descriptors.js";
import {
  AuthDefinition,
  AuthenticateRequest,
  AuthenticateResponse,
  PutRequest,
  RangeRequest,
  RangeResponse,
} from "../../../gen/etcdserver.js";
import { connectGrpc, type GrpcChannel } from "../../../http2/client/client.js";
import { pathOf } from "../../../http2/grpc/generated-codec.js";
import { RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { TlsPolicy } from "../../flags/config-parts.js";
import type { DiscoveryConfig } from "../../flags/server-config.js";
import { certifiedName, parseEndpointUrl, socketAddress, usesTls } from "../../flags/urls.js";
import { dialTls } from "../../tls/tls.js";

export interface StoredPair {
  readonly key: string;
  readonly value: string;
  readonly createRevision: bigint;
}

/** All calls reject if the service does not answer in time. */
export interface DiscoveryService {
  /** All pairs whose key begins with `prefix`. */
  list(prefix: string): Promise<readonly StoredPair[]>;
  put(key: string, value: string): Promise<void>;
  close(): void;
}

const answerBytesMax = 16 * 1024 * 1024;

export class EtcdDiscoveryService implements DiscoveryService {
  private channel: GrpcChannel | undefined;
  private metadata: Readonly<Record<string, string>> = {};
  /** The next endpoint to try. */
  private callCount = 0;

  /** Errors: ConfigError. */
  constructor(
    private readonly config: DiscoveryConfig,
    private readonly policy: TlsPolicy,
  ) {}

  async list(prefix: string): Promise<readonly StoredPair[]> {
    const request = newMessage(RangeRequest, prefixSpan(utf8Bytes(prefix)));
    const bytes = await this.call("/etcdserverpb.KV/Range", RangeRequest.encode(request).finish());
    return RangeResponse.decode(bytes).kvs.map(({ key, value, createRevision }) => ({
      key: utf8Text(key),
      value: utf8Text(value),
      createRevision,
    }));
  }

  async put(key: string, value: string): Promise<void> {
    const request = newMessage(PutRequest, { key: utf8Bytes(key), value: utf8Bytes(value) });
    await this.call("/etcdserverpb.KV/Put", PutRequest.encode(request).finish());
  }

  close(): void {
    this.channel?.close();
    this.channel = undefined;
  }

  /** After a failure, the next call goes to the next endpoint. */
  private async call(path: MethodPath, body: Uint8Array): Promise<Uint8Array> {
    const channel = await this.connected();
    try {
      const { metadata, config } = this;
      return await channel.unary(path, body, { metadata, timeoutMs: config.requestTimeoutMs });
    } catch (error) {
      this.close();
      throw error;
    }
  }

  private async connected(): Promise<GrpcChannel> {
    if (this.channel !== undefined && !this.channel.closed) return this.channel;
    const { endpoints, dialTimeoutMs, keepaliveIntervalMs, keepaliveTimeoutMs, user } = this.config;
    const endpoint = endpoints[this.callCount++ % endpoints.length]!;
    const url = parseEndpointUrl(endpoint, "http");
    const isSecure = this.config.usesTls || usesTls(url);
    const channel = await connectGrpc({
      ...socketAddress(url),
      tls: isSecure
        ? await dialTls(this.config.tls, this.policy, silentLogger)(certifiedName(url))
        : undefined,
      receiveBytesMax: answerBytesMax,
      connectTimeoutMs: dialTimeoutMs,
      keepaliveIntervalMs,
      keepaliveTimeoutMs,
    });
    if (user !== "") await this.authenticate(channel);
    this.channel = channel;
    return channel;
  }

  private async authenticate(channel: GrpcChannel): Promise<void> {
    const { user, password, requestTimeoutMs: timeoutMs } = this.config;
    const body = AuthenticateRequest.encode({ name: user, password }).finish();
    try {
      const answer = await channel.unary(pathOf(AuthDefinition, "authenticate"), body, {
        metadata: {},
        timeoutMs,
      });
      this.metadata = { token: AuthenticateResponse.decode(answer).token };
    } catch (error) {
      // Like etcd's client, continue if the cluster has no authentication.
      if (error instanceof RpcStatus && error.code === StatusCode.FailedPrecondition) return;
      channel.close();
      throw error;
    }
  }
}
