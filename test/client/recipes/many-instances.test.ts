/** Many instances of a service change at once. With a list for each of them, the program would stand still and lose its leases. */
import { expect, test, vi } from "vitest";
import { put } from "../../../src/client/index.js";
import { CopyChanges } from "../../../src/client/recipes/copy-changes.js";
import { Services } from "../../../src/client/recipes/index.js";
import { startServer } from "../../../src/embedded/testing.js";

test("`watch` makes one list for all changes that wait", async () => {
  await using server = await startServer();
  const client = server.client();
  const write = (Metadata: string) => {
    const addresses = Array.from({ length: 100 }, (_, at) => `10.0.0.${at}:80`);
    const puts = addresses.map((Addr) => put(`shop/${Addr}`, JSON.stringify({ Addr, Metadata })));
    return client
      .txn()
      .then(...puts)
      .commit();
  };
  using lists = vi.spyOn(CopyChanges.prototype, "takeValues");
  const loop = new Services(client).watch("shop");
  await loop.next();
  for (const version of ["1", "2"]) {
    const [{ value }] = await Promise.all([loop.next(), write(version)]);
    expect(value?.map(({ metadata }) => metadata)).toEqual(Array(100).fill(version));
  }
  expect(lists).toHaveBeenCalledTimes(3);
  await loop.return();
});
