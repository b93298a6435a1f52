/** Throws under Bun and Deno. A member starts there too, but answers no call, because it uses parts of Node.js that they lack. */
export function requireNode(): void {
  const runtime = "bun" in process.versions ? "Bun" : "deno" in process.versions ? "Deno" : undefined;
  if (runtime !== undefined)
    throw new Error(`quorate/testing needs Node.js, and this is ${runtime}: run the tests with node`);
}
