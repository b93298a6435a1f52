/** Ends what a test has started, with `await using`. */

/** Runs `step` at the end of the block that holds the result. */
export function deferred(step: () => unknown): AsyncDisposable {
  return { [Symbol.asyncDispose]: async () => void (await step()) };
}

/** The parts of something that is being started. They end in reverse order, as in `AsyncDisposableStack`, which Node.js 20 lacks. */
export class Cleanup implements AsyncDisposable {
  private readonly parts: AsyncDisposable[] = [];

  use<Part extends AsyncDisposable>(part: Part): Part {
    this.parts.push(part);
    return part;
  }

  /** The start has succeeded: from now on the parts end with `owner`. */
  handTo<Owner extends object>(owner: Owner): Owner & AsyncDisposable {
    const parts = this.parts.splice(0);
    return Object.assign(owner, { [Symbol.asyncDispose]: () => disposeAll(parts) });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return disposeAll(this.parts);
  }
}

/** Starts an item for each input at the same time. If one fails to start, the others end at once. */
export async function startAll<Input, Item extends AsyncDisposable>(
  inputs: readonly Input[],
  start: (input: Input) => Promise<Item>,
): Promise<readonly Item[] & AsyncDisposable> {
  await using cleanup = new Cleanup();
  const starts = inputs.map(async (input) => cleanup.use(await start(input)));
  await Promise.allSettled(starts);
  return cleanup.handTo(await Promise.all(starts));
}

/** A part that fails to end does not keep the others running. */
async function disposeAll(parts: AsyncDisposable[]): Promise<void> {
  try {
    await parts.pop()?.[Symbol.asyncDispose]();
  } finally {
    if (parts.length > 0) await disposeAll(parts);
  }
}
