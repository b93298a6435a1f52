/** Watches as etcd's own clients use them. They know revisions and `compacted`, and nothing of timelines. */
import { utf8Text } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { type KeyRange, toKeyRange } from "../../../src/client/bytes.js";
import type { Connection, DuplexStream } from "../../../src/client/connection/connection.js";
import { clientMethod } from "../../../src/client/connection/method.js";
import {
  type RangeResponse,
  WatchCreateRequest,
  WatchDefinition,
  type WatchRequest,
  type WatchResponse,
} from "../../../src/gen/etcdserver.js";
import { Event_EventType } from "../../../src/gen/kv.js";

const watchMethod = clientMethod(WatchDefinition, "watch", "read");

export const allKeys = toKeyRange("", { prefix: true });

/** After "broken", a client resumes. After "compacted", it must read again. */
export type WatchEnd = "broken" | "compacted";

/** One watch on a stream of its own. */
export class EtcdWatch {
  private readonly result = Promise.withResolvers<WatchEnd>();
  readonly ended = this.result.promise;
  isOpen = true;
  private stream: DuplexStream<WatchRequest> | undefined;

  /** `take` gets the events and the progress notifications. */
  constructor(
    connection: Connection,
    range: KeyRange & { readonly startRevision: number },
    take: (response: WatchResponse) => void,
  ) {
    const onMessage = (response: WatchResponse): void => {
      if (response.compactRevision > 0n) this.end("compacted");
      else if (response.canceled) this.end();
      else if (this.isOpen && !response.created) take(response);
    };
    const startRevision = BigInt(range.startRevision);
    const value = newMessage(WatchCreateRequest, { ...range, startRevision, progressNotify: true });
    const create = (stream: DuplexStream<WatchRequest>): void => {
      this.stream = stream;
      if (this.isOpen) stream.send({ requestUnion: { $case: "createRequest", value } });
      else stream.cancel();
    };
    connection.duplex(watchMethod, { onMessage, onEnd: () => this.end() }).then(create, () => this.end());
  }

  end(how: WatchEnd = "broken"): void {
    this.isOpen = false;
    this.stream?.cancel();
    this.stream = undefined;
    this.result.resolve(how);
  }
}

/** The keys of a list, and of the events after it. Its watch resumes at `revision` + 1. */
export class KeyCopy {
  constructor(
    readonly values: Map<string, string>,
    public revision: number,
  ) {}

  static of({ kvs, header }: RangeResponse): KeyCopy {
    const values = new Map(kvs.map(({ key, value }) => [utf8Text(key), utf8Text(value)]));
    return new KeyCopy(values, Number(header!.revision));
  }

  clone(): KeyCopy {
    return new KeyCopy(new Map(this.values), this.revision);
  }

  take(response: WatchResponse): void {
    for (const { type, kv } of response.events) {
      if (type === Event_EventType.DELETE) this.values.delete(utf8Text(kv!.key));
      else this.values.set(utf8Text(kv!.key), utf8Text(kv!.value));
    }
    this.revision = Math.max(this.revision, revisionAfter(response));
  }

  /** A key that has another value in `other`, or that only one of them has. */
  differingKey(other: KeyCopy): string | undefined {
    return [...this.values.keys(), ...other.values.keys()].find(
      (key) => this.values.get(key) !== other.values.get(key),
    );
  }
}

/** The revision up to which a watch has everything with this response. One without events is a progress notification. */
export function revisionAfter({ events, header }: WatchResponse): number {
  return Number(events.at(-1)?.kv?.modRevision ?? header!.revision);
}
