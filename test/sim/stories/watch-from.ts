/** What a watch of all keys gets first that resumes from a revision. */

import { utf8Text } from "../../../src/base/bytes.js";
import { allKeys, EtcdWatch } from "../clients/etcd-watch.js";
import type { SiteName } from "../sites/link.js";
import type { World } from "../sites/world.js";

const endings = { compacted: "read everything again", broken: "the watch ended" };

export async function watchFrom(world: World, site: SiteName, startRevision: number): Promise<string> {
  const connection = world.connection(site, world.clusters[site].urls);
  const { promise: first, resolve } = Promise.withResolvers<string>();
  const watch = new EtcdWatch(connection, { ...allKeys, startRevision }, ({ events: [event] }) => {
    if (event?.kv !== undefined) resolve(`${utf8Text(event.kv.key)} is ${utf8Text(event.kv.value)}`);
  });
  void watch.ended.then((how) => resolve(endings[how]));
  const answer = await Promise.race([first, world.pause(1_000_000).then(() => "nothing")]);
  watch.end();
  return answer;
}
