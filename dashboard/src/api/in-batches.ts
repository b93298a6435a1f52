/** Browsers fail requests when about a thousand are open. */
const batchCalls = 100;

/** Like `Promise.all` of `items.map(load)`, but with a bounded number of calls at a time. */
export async function inBatches<Item, Result>(
  items: readonly Item[],
  load: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += batchCalls)
    results.push(...(await Promise.all(items.slice(at, at + batchCalls).map(load))));
  return results;
}
