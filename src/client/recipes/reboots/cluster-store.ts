/** The keys of the fleet in a cluster, through a client. It also runs in a browser. */
import { bytesToLatin1, latin1ToBytes, utf8Text } from "../../../base/bytes.js";
import type { RebootStore } from "../../../fleet/reboot-store.js";
import type { Write } from "../../../fleet/rules/change.js";
import { servicesPrefix } from "../../../fleet/rules/instances.js";
import { airlockPrefix, type Pair } from "../../../fleet/rules/semaphore.js";
import type { QuorateClient } from "../../client.js";
import type { CallOptions } from "../../options.js";
import type { KeyValue } from "../../responses.js";
import { compare, del, put } from "../../services/operation.js";
import { namingKeys } from "../denied-keys.js";

/** Errors of the store: `QuorateClientError`. */
export function clusterStore(client: QuorateClient, options: CallOptions = {}): RebootStore {
  const operationOf = async ({ key, value, ttlSeconds }: Write) => {
    if (value === undefined) return del(key);
    if (ttlSeconds === undefined) return put(key, value);
    return put(key, value, { lease: (await client.leases.grant(ttlSeconds, options)).ID });
  };
  return {
    async read(prefix) {
      // The records of instances are the last keys below that prefix.
      const range = prefix === airlockPrefix ? { rangeEnd: servicesPrefix } : { prefix: true };
      const { kvs } = await namingKeys("read", [prefix], client.kv.get(prefix, { ...options, ...range }));
      return kvs.map((kv) => pairOf(kv, utf8Text(kv.key)));
    },
    async page(start, end, limit) {
      const reading = client.kv.get(latin1ToBytes(start), {
        ...options,
        rangeEnd: latin1ToBytes(end),
        limit,
      });
      const { kvs, more } = await namingKeys("read", [servicesPrefix], reading);
      return { pairs: kvs.map((kv) => pairOf(kv, bytesToLatin1(kv.key))), more };
    },
    async commit({ unchanged, writes }) {
      const transaction = client
        .txn()
        .if(...unchanged.map(({ key, modRevision }) => compare(key, "mod", "=", modRevision)))
        .then(...(await Promise.all(writes.map(operationOf))));
      return (
        await namingKeys(
          "write",
          writes.slice(0, 1).map(({ key }) => key),
          transaction.commit(options),
        )
      ).succeeded;
    },
  };
}

function pairOf({ value, modRevision }: KeyValue, key: string): Pair {
  return { key, value: utf8Text(value), modRevision: Number(modRevision) };
}
