/** Converts the answers of a raw watch stream to the form that watch-checker.ts reads. Values stay whole. */
import { bytesToLatin1 } from "../../src/base/bytes.js";
import type { WatchResponse } from "../../src/gen/etcdserver.js";
import { Event_EventType } from "../../src/gen/kv.js";
import { recordedPair } from "./recorded.js";
import type { RecordedAnswer } from "./watch-checker.js";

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
      pair: recordedPair(kv!, bytesToLatin1),
      previous: prevKv === undefined ? undefined : recordedPair(prevKv, bytesToLatin1),
    })),
  };
}
