import { Readable } from "node:stream";
import { describe, expect, test } from "vitest";
import { LeaseKeepAliveRequest } from "../../../../src/gen/etcdserver.js";
import type { HttpRequest } from "../../../../src/http2/server/server-contract.js";
import { messagesOf } from "../../../../src/net/api/json/messages.js";
import { readRequests } from "../../../../src/net/api/json/requests.js";

const textBytesMax = 64;
const { input: type } = messagesOf("/etcdserverpb.Lease/LeaseKeepAlive");

/** Returns a request whose body arrives in these chunks. */
function bodyOf(...pieces: readonly string[]): HttpRequest {
  const body = Readable.from(
    pieces.map((piece) => Buffer.from(piece, "latin1")),
    { objectMode: false },
  );
  return Object.assign(body, { headers: {}, socket: {} });
}

async function idsOf(...pieces: readonly string[]): Promise<readonly bigint[]> {
  return Array.fromAsync(
    readRequests(bodyOf(...pieces), type, textBytesMax),
    (bytes) => LeaseKeepAliveRequest.decode(bytes).ID,
  );
}

describe("the requests of a body", () => {
  test("are found wherever the body is cut into chunks, and whatever their strings contain", async () => {
    const body =
      '{"ID":1,"a":{"b":[{}]}} \n{"}{":"\\"}", "ID" : "2"}{}\t\r{"c\\\\":"\\ud83d\\ude00é","ID":-3e0}';
    const bytes = Buffer.from(body).toString("latin1");
    const ids = [1n, 2n, 0n, -3n];
    for (let cut = 0; cut <= bytes.length; cut++)
      expect(await idsOf(bytes.slice(0, cut), bytes.slice(cut)), `cut at ${cut}`).toEqual(ids);
    expect(await idsOf(...bytes)).toEqual(ids);
  });

  test("do not exist in an empty body", async () => {
    expect(await idsOf()).toEqual([]);
    expect(await idsOf(" \n")).toEqual([]);
  });

  test("must be complete objects in UTF-8, not too long, and the only content", async () => {
    for (const body of ["[]", "null", '"{}"', "{}5"])
      await expect(idsOf(body), body).rejects.toMatchObject({ code: 3, message: /unexpected token/ });
    await expect(idsOf("}")).rejects.toMatchObject({ code: 3, message: /invalid character '}'/ });
    for (const body of ["{", '{"a":"}', '{}{"a":{}', '{"a":tru'])
      await expect(idsOf(body), body).rejects.toMatchObject({ code: 3, message: "unexpected EOF" });
    for (const body of ['{"a":"\xff"}', '{"a":"\xc3"}', '{"\xe2\x82":1}'])
      await expect(idsOf(body), body).rejects.toMatchObject({ code: 3, message: "invalid UTF-8" });
    const longest = `{"a":"${"x".repeat(textBytesMax - 8)}"}`;
    expect(await idsOf(longest, longest)).toEqual([0n, 0n]);
    for (const pieces of [
      [`${longest.slice(0, -2)}x"}`],
      [longest.slice(0, -2), 'x"}'],
      [`${longest.slice(0, -2)}xxx`, "x", "x"],
    ])
      await expect(idsOf(...pieces)).rejects.toMatchObject({ code: 8, message: /larger than max \(6\d vs/ });
  });
});
