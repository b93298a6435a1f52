/** Ends what a test has started, with `await using`. */

/** Runs `step` at the end of the block that holds the result. */
export function deferred(step: () => unknown): AsyncDisposable {
  return { [Symbol.asyncDispose]: async () => void (await step()) };
}

/** The start has succeeded: from now on the parts in `cleanup` end with `owner`. */
export function handTo<Owner extends object>(
  cleanup: AsyncDisposableStack,
  owner: Owner,
): Owner & AsyncDisposable {
  const parts = cleanup.move();
  return Object.assign(owner, { [Symbol.asyncDispose]: () => parts.disposeAsync() });
}

/** Starts an item for each input at the same time. If one fails to start, the others end at once. */
export async function startAll<Input, Item extends AsyncDisposable>(
  inputs: readonly Input[],
  start: (input: Input) => Promise<Item>,
): Promise<readonly Item[] & AsyncDisposable> {
  await using cleanup = new AsyncDisposableStack();
  const starts = inputs.map(async (input) => cleanup.use(await start(input)));
  await Promise.allSettled(starts);
  return handTo(cleanup, await Promise.all(starts));
}
