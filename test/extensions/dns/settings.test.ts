/** The flags of the DNS server. If these fail, a member answers for the wrong names, or flags that worked are refused. */
import { describe, expect, test } from "vitest";
import { dnsFlags, readDnsSettings } from "../../../src/extensions/dns/settings.js";
import { ConfigError } from "../../../src/server/flags/config-error.js";
import { FlagTable } from "../../../src/server/flags/flag-table.js";
import { readArguments } from "../../../src/server/flags/load-config.js";
import { MemberSettings } from "../../../src/server/flags/member-settings.js";

function settingsOf(...args: readonly string[]): ReturnType<typeof readDnsSettings> {
  const values = new MemberSettings(new FlagTable([{ flags: dnsFlags }]));
  readArguments(args, values);
  return readDnsSettings(values);
}

describe("the DNS server", () => {
  test("has a place to listen, domains in one form, and a prefix without a slash at its end", () => {
    expect(settingsOf("--dns-zones=a.test")).toBeUndefined();
    const args = ["--dns-listen=127.0.0.1:53,[::1]:53", "--dns-zones=A.Test.,b", "--dns-prefix=dns/"];
    expect(settingsOf(...args)).toEqual({
      listen: [
        { host: "127.0.0.1", port: 53 },
        { host: "::1", port: 53 },
      ],
      zones: ["a.test", "b"],
      prefix: "/dns",
    });
  });

  test.each([
    [["--dns-listen=127.0.0.1"], '--dns-listen must be "IP:PORT", not "127.0.0.1"'],
    [["--dns-listen=dns.test:53"], '--dns-listen must be "IP:PORT", not "dns.test:53"'],
    [["--dns-listen=127.0.0.1:0"], '--dns-listen must be "IP:PORT", not "127.0.0.1:0"'],
    [["--dns-listen=127.0.0.1:53", "--dns-zones=."], '--dns-zones must be domain names, not ""'],
    [["--dns-listen=127.0.0.1:53", "--dns-zones="], '--dns-zones must be domain names, not ""'],
    [["--dns-listen=127.0.0.1:53", "--dns-prefix=/"], "--dns-prefix must not be empty"],
  ])("is refused with %j", (args, message) => {
    expect(() => settingsOf(...args)).toThrow(new ConfigError(message));
  });
});
