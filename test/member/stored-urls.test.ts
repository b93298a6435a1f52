/** If these fail, `member force` keeps a peer URL at which nobody finds the member, or replaces one that an operator has chosen. */
import { expect, test } from "vitest";
import type { MemberOrigin } from "../../src/core/ports/peer-rpcs.js";
import { urlsAfterMove } from "../../src/member/self-managed/stored-urls.js";

const own = { dataId: "d", forcedId: "", processId: "p" } as MemberOrigin;
const original = { ...own, processId: "other" };

test.each<[string, Record<string, MemberOrigin>, readonly string[], readonly string[] | undefined]>([
  ["are replaced if nobody answers there", { listed: own }, ["old"], ["listed"]],
  ["are replaced if another process answers there", { listed: own, old: original }, ["old"], ["listed"]],
  ["stay if one leads here, as through a proxy", { listed: own, proxy: own }, ["old", "proxy"], undefined],
  ["stay if the flags name one, also while it is silent", { listed: own }, ["advertised"], undefined],
  ["stay if the URL in the flags is silent", {}, ["old"], undefined],
  ["stay if the URL in the flags leads to another process", { listed: original }, ["old"], undefined],
])("the stored peer URLs %s", async (_title, answers, stored, expected) => {
  const port = {
    ownUrls: ["listed"],
    isOwnUrl: (url: string) => url === "listed" || url === "advertised",
    originAt: async (url: string) => answers[url],
  };
  expect(await urlsAfterMove(stored, own, port)).toEqual(expected);
});
