import { isIP } from "node:net";
import { expect, test } from "vitest";
import { ipVersion } from "../../src/base/ip-version.js";

test("each kind of address and of other text has the version that Node.js gives it", () => {
  const texts = ["", "host", "10.0.0.1", "10.0.0.1:2379", "10.0.0", ":", "::", "::1", "[::1]:1", "a:b:c"];
  texts.push("fe80::1%eth0", "::ffff:10.0.0.1", "1:2:3:4:5:6:7:8");
  expect(texts.map(ipVersion)).toEqual(texts.map(isIP));
});
