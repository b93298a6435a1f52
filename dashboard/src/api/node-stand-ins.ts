/** Replaces the modules of Node.js and its `process` in the page (see `inBrowsers` in build/). It has what the client imports of them. */

export const process = {
  nextTick: (run: () => void): void => queueMicrotask(run),
  emitWarning: console.warn,
};

/** A page has no subscribers. */
export function channel() {
  return { publish(): void {} };
}

/** A browser sets no such limit. */
export function setMaxListeners(): void {}

function unavailable(): never {
  throw new Error("the dashboard has no codecs of values or of gRPC, and registers no service");
}

export {
  unavailable as createHash,
  unavailable as isDeepStrictEqual,
  unavailable as isIP,
  unavailable as isIPv4,
  unavailable as isIPv6,
  unavailable as isUtf8,
};
