/** Merges sorted streams. */

type IsBefore<Item> = (a: Item, b: Item) => boolean;

/** Of equal items, that of the earlier stream comes first. There must be a stream. */
export function merged<Item>(
  streams: readonly AsyncIterable<Item>[],
  isBefore: IsBefore<Item>,
): AsyncIterable<Item> {
  const half = streams.length >> 1;
  if (half === 0) return streams[0]!;
  return mergedTwo(merged(streams.slice(0, half), isBefore), merged(streams.slice(half), isBefore), isBefore);
}

async function* mergedTwo<Item>(
  earlier: AsyncIterable<Item>,
  later: AsyncIterable<Item>,
  isBefore: IsBefore<Item>,
): AsyncGenerator<Item, void, undefined> {
  const others = later[Symbol.asyncIterator]();
  try {
    let other = await others.next();
    for await (const item of earlier) {
      for (; !other.done && isBefore(other.value, item); other = await others.next()) yield other.value;
      yield item;
    }
    for (; !other.done; other = await others.next()) yield other.value;
  } finally {
    await others.return?.();
  }
}
