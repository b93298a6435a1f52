/** The proxy has no rows, so it reads their effects from a generated file. If this fails, run it with -u: the proxy may repeat a write. */
import { expect, test } from "vitest";
import type { Member } from "../../../src/member/contract.js";
import { everyMethod } from "./every-method.js";

test("the list of unary reads is that of the rows", async () => {
  const reads = everyMethod({} as Member).filter(({ kind, effect }) => kind === "unary" && effect === "read");
  const lines = [
    '/** Generated from the rows with `effect: "read"` by test/net/api/unary-reads.test.ts, for the proxy. Do not edit. */',
    'import type { MethodPath } from "../../gen/descriptors.js";',
    "",
    "export const unaryReads: ReadonlySet<MethodPath> = new Set([",
    ...reads.map(({ path }) => `  "${path}",`).sort(),
    "]);",
    "",
  ];
  await expect(lines.join("\n")).toMatchFileSnapshot("../../../src/net/api/unary-reads.ts");
});
