/** If these fail, a member that is listed by a name is not rebuilt, or a call to another host counts as proof of the own URL. */
import { expect, test } from "vitest";
import { claimedUrls, hasAuthority } from "../../../src/core/start/own-urls.js";
import type { PeerReport } from "../../../src/core/start/waiting.js";
import { byService, member, processOf, silent, waiting } from "./heard.js";

const listed = "http://a";
const advertised = ["http://192.0.2.1", "https://192.0.2.1"];
const storing = (...peerUrls: string[]) => member("b", { a: { peerUrls } });
const unaware = storing("http://b");
const itselfAt = (url: string): PeerReport => ({ ...waiting("a"), at: { url } });

test.each<[string, PeerReport[], string[]]>([
  ["all advertised URLs if the cluster has one of them", [storing(advertised[0]!)], advertised],
  ["those of the stored URLs that its flags have", [storing(listed, "http://old")], [listed]],
  ["the listed URL if it answers there itself", [itselfAt(listed), unaware], [listed]],
  ["all advertised URLs if the listed one is among them", [itselfAt(advertised[0]!), unaware], advertised],
  ["no listed URL at which nobody answers", [silent("a"), unaware], advertised],
  ["no listed URL at which another process answers", [waiting("a", { dataId: "x" }), unaware], advertised],
  ["no URL of the service", [byService(itselfAt("http://service")), unaware], advertised],
])("a process that joins claims %s", (_name, answers, claimed) => {
  const isOwnUrl = (url: string): boolean => url === listed || advertised.includes(url);
  expect(claimedUrls(advertised, isOwnUrl, { answers, self: processOf("a") })).toEqual(claimed);
});

test.each([
  ["http://M1:2380", "m1:2380", true],
  ["http://m1:2380", "M1:2380", true],
  ["http://prod-m1:2380", "m1:2380", false],
])("a call to %s has the authority %s: %s", (url, authority, isSame) => {
  expect(hasAuthority(url, authority)).toBe(isSame);
});
