/** Converts the answers of a raw watch stream to the form that watch-checker.ts reads. Values stay whole. */
import type { WatchResponse } from "../../src/gen/etcdserver.js";
import { Event_EventType, type KeyValue } from "../../src/gen/kv.js";
import type { RecordedAnswer, RecordedPair } from "./watch-checker.js";

export function recordedAnswer(answer: WatchResponse): RecordedAnswer {
  const { header, created, canceled, compactRevision, fragment, events } = answer;
  return {
    revision: Number(header!.revision),
    created,
    canceled,
    compactRevision: Number(compactRevision),
    fragment,
    events: events.map(({ type, kv, prevKv }) => ({
      kind: type === Event_EventType.DELETE ? "delete" : "put",
      pair: recordedPair(kv!),
      previous: prevKv === undefined ? undefined : recordedPair(prevKv),
    })),
  };
}

function recordedPair(pair: KeyValue): RecordedPair {
  return {
    key: Buffer.from(pair.key).toString("latin1"),
    value: Buffer.from(pair.value).toString("latin1"),
    createRevision: Number(pair.createRevision),
    modRevision: Number(pair.modRevision),
    version: Number(pair.version),
  };
}
