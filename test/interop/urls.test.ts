/** Members of etcd trust the list of members, and end on a URL that Go cannot read. So whatever we store, Go must read. */
import { execFileSync } from "node:child_process";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parseAddressUrl } from "../../src/base/go/url.js";
import { readPeerUrls } from "../../src/core/membership/change.js";
import { findProgram } from "../support/processes/server-binary.js";
import { goProgram } from "../support/tools/interop-clients.js";
import { leaveOut } from "../support/vitest/leave-out.js";
import { runs } from "../support/vitest/runs.js";

const titles = {
  stored: "etcd reads every URL that we store, and would store the same text",
  useful: "we accept the URLs that etcd accepts, if a member can be there",
};

/** Each part is usual, or what a typing error makes of it. */
const parts = {
  scheme: [
    "http://",
    "http://",
    "https://",
    "HTTP://",
    "unix://",
    "unix:",
    "unixs:///",
    "ftp://",
    "http:/",
    "",
    "//",
  ],
  host: [
    ...["127.0.0.1", "m1.example", "M1_a-b", "localhost", "[::1]", "[fe80::1%25eth0]", "[fe80::1%25br-0.7]"],
    ...[
      "[::ffff:10.0.0.1]",
      "[2001:DB8::0:1]",
      "bücher.example",
      "b%C3%BCcher",
      "",
      "run/m1.sock",
      "例え.テスト",
    ],
    ...[
      "[127.0.0.1]",
      "[::1%eth0]",
      "[fe80::1%25]",
      "::1",
      "[::1",
      "::1]",
      "[1:2:3:4:5:6:7:8]",
      "[1:2:3:4:5:6:7::]",
    ],
    ...[
      "[1:2:3:4:5:6:7:8:9]",
      "[::1.2.3.4]",
      "[1.2.3.4::]",
      "[::01.2.3.4]",
      "[12345::]",
      "[1::2::3]",
      "[]",
      "[m1]",
    ],
    ...[
      "a b",
      "a%20b",
      "a%41b",
      "a%25b",
      "user@m1",
      "u:p@m1",
      "<ip>",
      "a\\b",
      "a|b",
      "\u00a0m1",
      "m1\ufeff",
      "%zz",
      "%C3",
    ],
  ],
  port: [
    ":2380",
    ":2380",
    " :2380",
    ":2380 ",
    ":65535",
    ":65536",
    ":02380",
    ":",
    "",
    ":x",
    ":-1",
    ":2380:1",
    "\t:2380",
    ":2380\u0085",
  ],
  end: [
    "",
    "",
    "",
    "/",
    "/path",
    "?",
    "?q=1",
    "#",
    "#f",
    "/a b",
    "/a%20b(c)",
    "/%",
    "\n",
    "\0",
    "\x7f",
    " x",
  ],
};

const character = fc.oneof(
  fc.constantFrom(...":/[]%@?# \t.-_0a1f,;=&+$!*'()\"<>\\^`{|}~"),
  fc.string({ minLength: 1, maxLength: 1, unit: "binary" }),
);
const url = fc
  .tuple(
    ...Object.values(parts).map((choices) => fc.constantFrom(...choices)),
    fc.option(fc.tuple(fc.nat(40), character), { nil: undefined, freq: 3 }),
  )
  .map((given) => {
    const mistake = given.pop() as [number, string] | undefined;
    const text = given.join("");
    return mistake === undefined
      ? text
      : `${text.slice(0, mistake[0])}${mistake[1]}${text.slice(mistake[0])}`;
  });

/** What etcd would store; undefined if it refuses the URL. */
function etcdStores(program: string, urls: readonly string[]): readonly (string | undefined)[] {
  const input = urls.map((text) => `${JSON.stringify(text)}\n`).join("");
  const lines = execFileSync(program, { input, encoding: "utf8", maxBuffer: 1 << 28 })
    .split("\n")
    .slice(0, -1);
  return lines.map((line) => (line === "" ? undefined : JSON.parse(line)));
}

if (findProgram("go") === undefined) leaveOut(Object.values(titles), "go is not in PATH");
else {
  test(titles.stored, async () => {
    const program = await goProgram("urls");
    const stored = (await fc.sample(url, { numRuns: runs(20_000) })).flatMap(
      (text) => readPeerUrls([text]) ?? [],
    );
    expect(stored.length).toBeGreaterThan(100);
    expect(etcdStores(program, stored)).toEqual(stored);
  });

  test(titles.useful, async () => {
    const program = await goProgram("urls");
    const given = await fc.sample(url, { numRuns: runs(20_000) });
    const theirs = etcdStores(program, given);
    const refusedByUs = given.filter((text, at) => theirs[at] !== undefined && !isReadable(text));
    expect(refusedByUs.filter((text) => !mayBeRefused(text))).toEqual([]);
  });
}

/** Whether we may be stricter than etcd about this URL. */
function mayBeRefused(text: string): boolean {
  const hasUnusualCharacter = /[^\p{L}\p{M}\p{N} [\]./_:-]/u.test(text);
  const [, port = "0"] = /:(\d+)$/.exec(text.trim()) ?? [];
  // Only a host name and a port may follow "unix://". A socket with another name is written without the slashes.
  const [, socket = ""] = /^unixs?:\/\/([^/]*)/i.exec(text.trim()) ?? [];
  return hasUnusualCharacter || Number(port) > 65_535 || /[[\]]|:.*:/.test(socket);
}

function isReadable(text: string): boolean {
  try {
    parseAddressUrl(text);
    return true;
  } catch {
    return false;
  }
}
