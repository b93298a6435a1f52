/** What a watch of all keys gets first that resumes from a revision. */

import { utf8Text, zeroByte } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { clientMethod } from "../../../src/client/connection/method.js";
import {
  WatchCreateRequest,
  WatchDefinition,
  type WatchRequest,
  type WatchResponse,
} from "../../../src/gen/etcdserver.js";
import type { SiteName } from "../sites/link.js";
import type { World } from "../sites/world.js";

export const watchMethod = clientMethod(WatchDefinition, "watch", "read");

export async function watchFrom(world: World, site: SiteName, startRevision: number): Promise<string> {
  const connection = world.connection(site, world.clusters[site].urls);
  let stop = (): void => {};
  const first = new Promise<string>((resolve) => {
    const onMessage = ({ compactRevision, events }: WatchResponse): void => {
      if (compactRevision > 0n) resolve("read everything again");
      const [event] = events;
      if (event?.kv !== undefined) resolve(`${utf8Text(event.kv.key)} is ${utf8Text(event.kv.value)}`);
    };
    void connection
      .duplex(watchMethod, { onMessage, onEnd: () => resolve("the watch ended") })
      .then((stream) => {
        stop = () => stream.cancel();
        stream.send({ requestUnion: allFrom(startRevision) });
      });
  });
  const answer = await Promise.race([first, world.pause(1_000_000).then(() => "nothing")]);
  stop();
  return answer;
}

export function allFrom(startRevision: number): WatchRequest["requestUnion"] {
  const value = newMessage(WatchCreateRequest, {
    key: zeroByte,
    rangeEnd: zeroByte,
    startRevision: BigInt(startRevision),
    progressNotify: true,
  });
  return { $case: "createRequest", value };
}
