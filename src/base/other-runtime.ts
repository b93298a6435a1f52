/** The name of the runtime if it only imitates Node.js. A member serves no call there, because it uses parts of Node.js that they lack. */
export function otherRuntime(): "Bun" | "Deno" | undefined {
  if ("bun" in process.versions) return "Bun";
  return "deno" in process.versions ? "Deno" : undefined;
}
