/**
 * A program can have several copies of this package: one from `import` and one from `require`, or two versions. Each copy has its own
 * classes, so a plain `instanceof` would miss the errors of the others. A symbol of the global registry is the same in all of them.
 */

/** Makes `instanceof kind` true for the errors of the class with this `name` in any copy. The name must never change. */
export function brandErrors(kind: abstract new (...args: never[]) => Error, name: string): void {
  const brand = Symbol.for(`quorate.error.${name}`);
  Object.defineProperty(kind.prototype, brand, { value: true });
  Object.defineProperty(kind, Symbol.hasInstance, {
    value(this: unknown, error: unknown): boolean {
      // A subclass inherits this function, and has only its own instances.
      if (this !== kind) return Function.prototype[Symbol.hasInstance].call(this, error);
      return typeof error === "object" && error !== null && brand in error;
    },
  });
}
