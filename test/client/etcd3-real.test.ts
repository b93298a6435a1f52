/** The script of `etcd3-script.ts` with a real etcd: npm's `etcd3` and `quorate/etcd3` must get the same from it. */
import { expect, test } from "vitest";
import { packages, run } from "./etcd3-script.js";
import { etcdVersion, startEtcd } from "./real-etcd.js";

const reason = etcdVersion === undefined ? " (skipped: no etcd here)" : "";

test.skipIf(etcdVersion === undefined)(`each call gives the same with both packages${reason}`, async () => {
  await using etcd = await startEtcd();
  const expected = await run(etcd.endpoint, packages.original);
  expect(await run(etcd.endpoint, packages.ours)).toEqual(expected);
});
