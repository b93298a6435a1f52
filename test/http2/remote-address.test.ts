import { expect, test } from "vitest";
import { formatRemoteAddress } from "../../src/http2/server/remote-address.js";

test.each([
  ["192.0.2.1", "192.0.2.1:5"],
  ["2001:db8::1", "[2001:db8::1]:5"],
  ["::ffff:192.0.2.1", "192.0.2.1:5"],
])(
  "the log shows a client at %s as %s, whether its listener has one IP version or both",
  (address, shown) => {
    expect(formatRemoteAddress({ remoteAddress: address, remotePort: 5 })).toBe(shown);
  },
);
