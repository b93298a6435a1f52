/**
 * Reads and writes of keys in the three ways that programs use: our client and Go's through gRPC, and the JSON API. The
 * workloads do not know which of them a client has, so the same checkers read all histories.
 */
import { compare, get, type KeyValue, put, type QuorateClient } from "../../src/client/index.js";
import { type Outcome, outcomeOf, textOf } from "../workloads/workload.js";

export type KvRequest =
  | { readonly kind: "range"; readonly key: string; readonly prefix: boolean; readonly serializable: boolean }
  | { readonly kind: "put"; readonly key: string; readonly value: string }
  | {
      readonly kind: "txn";
      /** The transaction succeeds if each of these keys was last changed at this revision. 0: there is no such key. */
      readonly unchanged: Readonly<Record<string, number>>;
      /** Written if it succeeds. */
      readonly puts: Readonly<Record<string, string>>;
      /** Read in both cases, after the puts. */
      readonly gets: readonly string[];
    };

export interface Pair {
  readonly key: string;
  readonly value: string;
  readonly modRevision: number;
}

export interface KvAnswer {
  /** Of the store, after the request. */
  readonly revision: number;
  /** False only for a transaction with a condition that did not hold. */
  readonly succeeded: boolean;
  /** The keys that were read and exist. */
  readonly pairs: readonly Pair[];
}

export interface KvClient extends AsyncDisposable {
  ask(request: KvRequest, timeoutMs?: number): Promise<Outcome<KvAnswer>>;
}

export class OwnKvClient implements KvClient {
  constructor(private readonly client: QuorateClient) {}

  ask(request: KvRequest, timeoutMs?: number): Promise<Outcome<KvAnswer>> {
    return outcomeOf(this.answer(request, timeoutMs));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.client.close();
  }

  /** Errors: QuorateClientError. */
  async answer(request: KvRequest, timeoutMs?: number): Promise<KvAnswer> {
    const { kv } = this.client;
    switch (request.kind) {
      case "range": {
        const { key, prefix, serializable } = request;
        const { header, kvs } = await kv.get(key, { prefix, serializable, timeoutMs });
        return { revision: Number(header!.revision), succeeded: true, pairs: kvs.map(pairOf) };
      }
      case "put": {
        const { header } = await kv.put(request.key, request.value, { timeoutMs });
        return { revision: Number(header!.revision), succeeded: true, pairs: [] };
      }
      case "txn": {
        const gets = request.gets.map((key) => get(key));
        const { header, succeeded, responses } = await kv
          .txn()
          .if(...Object.entries(request.unchanged).map(([key, at]) => compare(key, "mod", "=", at)))
          .then(...Object.entries(request.puts).map(([key, value]) => put(key, value)), ...gets)
          .else(...gets)
          .commit({ timeoutMs });
        const pairs = responses.flatMap(({ response }) =>
          response?.$case === "responseRange" ? response.value.kvs.map(pairOf) : [],
        );
        return { revision: Number(header!.revision), succeeded, pairs };
      }
    }
  }
}

function pairOf({ key, value, modRevision }: KeyValue): Pair {
  return { key: textOf(key), value: textOf(value), modRevision: Number(modRevision) };
}
