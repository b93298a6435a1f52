/** Records and questions for the comparison with CoreDNS. */
import type { Asked } from "../../support/clients/dns-client.js";

export const zones = [
  "skydns.test",
  "deep.skydns.test",
  "other.test",
  "10.in-addr.arpa",
  "8.b.d.0.1.0.0.2.ip6.arpa",
  // No question is about this one: the times to live of its records change.
  "leases.test",
];

/** Values by name. The key has the labels in reverse order. */
const byName: Readonly<Record<string, object>> = {
  // One service with several addresses, ports, priorities and weights.
  "a.web.skydns.test": { host: "10.0.0.1", port: 80 },
  "b.web.skydns.test": { host: "10.0.0.2", port: 80, weight: 3 },
  "c.web.skydns.test": { host: "10.0.0.3", port: 8080, weight: 10, ttl: 60 },
  "d.web.skydns.test": { host: "2001:db8::4", port: 80, priority: 20 },
  "e.web.skydns.test": { host: "2001:db8::5", port: 443, priority: 20, weight: 7 },
  "f.web.skydns.test": { host: "10.0.0.1", port: 80, ttl: 5 },
  "g.web.skydns.test": { host: "::ffff:10.0.0.9", port: 80 },
  // Keys whose order differs from that of their labels.
  "web-2.skydns.test": { host: "10.0.1.1", port: 80 },
  "x.web-2.skydns.test": { host: "10.0.1.2", port: 80 },
  // Aliases: inside the zone, in a chain, in circles, to nowhere, to other zones.
  "www.skydns.test": { host: "web.skydns.test" },
  "www2.skydns.test": { host: "www.skydns.test.", ttl: 20 },
  "Upper.skydns.test": { host: "10.1.0.1" },
  "mixed.skydns.test": { host: "WEB.SkyDNS.test" },
  "self.skydns.test": { host: "self.skydns.test" },
  "below.skydns.test": { host: "x.below.skydns.test" },
  "ping.skydns.test": { host: "pong.skydns.test" },
  "pong.skydns.test": { host: "ping.skydns.test" },
  "dangling.skydns.test": { host: "nowhere.skydns.test" },
  "away.skydns.test": { host: "www.example.org", port: 443 },
  "across.skydns.test": { host: "db.other.test", port: 5432 },
  "across-nowhere.skydns.test": { host: "nowhere.other.test", port: 1 },
  "a.several.skydns.test": { host: "a.web.skydns.test", port: 1 },
  "b.several.skydns.test": { host: "db.other.test", port: 2 },
  "c.several.skydns.test": { host: "10.2.0.1", port: 3 },
  "d.several.skydns.test": { host: "a.web.skydns.test", port: 4 },
  ...Object.fromEntries(
    Array.from({ length: 14 }, (_, at) => [`chain${at}.skydns.test`, { host: `chain${at + 1}.skydns.test` }]),
  ),
  "chain14.skydns.test": { host: "10.3.0.1" },
  // Texts, mail servers, stripped names, a service without a port.
  "note.skydns.test": { text: "v=1; hello" },
  "a.notes.skydns.test": { text: "one" },
  "b.notes.skydns.test": { text: "two" },
  "c.notes.skydns.test": { text: "one" },
  "d.notes.skydns.test": { host: "note.skydns.test" },
  "long.skydns.test": { text: "x".repeat(600) },
  "both.skydns.test": { host: "10.4.0.1", text: "with an address" },
  "a.mail.skydns.test": { host: "10.5.0.1", mail: true, priority: 5 },
  "b.mail.skydns.test": { host: "mx.example.org", mail: true },
  "c.mail.skydns.test": { host: "10.5.0.2", port: 25 },
  "1.strip.skydns.test": { host: "10.6.0.1", port: 1, targetstrip: 1 },
  "2.strip.skydns.test": { host: "10.6.0.2", port: 1, targetstrip: 1 },
  "3.strip.skydns.test": { host: "10.6.0.3", port: 1, targetstrip: 9 },
  "portless.skydns.test": { host: "10.7.0.1", port: -1 },
  "empty.skydns.test": {},
  // Groups.
  "a.group.skydns.test": { host: "10.8.0.1", group: "g1" },
  "x.b.group.skydns.test": { host: "10.8.0.2", group: "g2" },
  "y.b.group.skydns.test": { host: "10.8.0.3" },
  "x.c.group.skydns.test": { host: "10.8.0.4", group: "g1" },
  "a.rivals.skydns.test": { host: "10.8.1.1", group: "g1" },
  "b.rivals.skydns.test": { host: "10.8.1.2", group: "g2" },
  // The zone itself, its name servers, a zone inside of it, and one without an apex.
  "a.apex.dns.skydns.test": { host: "10.9.0.1" },
  "a.ns.dns.skydns.test": { host: "10.9.0.2" },
  "b.ns.dns.skydns.test": { host: "2001:db8::9" },
  "one.deep.skydns.test": { host: "10.10.0.1" },
  "db.other.test": { host: "10.11.0.1", port: 5432 },
  "v6.other.test": { host: "2001:db8::11", port: 5432 },
  "alias.other.test": { host: "db.other.test" },
  // More than fits into one packet.
  ...Object.fromEntries(
    Array.from({ length: 90 }, (_, at) => [
      `n${at}.many.other.test`,
      { host: `10.12.0.${at}`, port: 9_000 + at },
    ]),
  ),
  ...Object.fromEntries(
    Array.from({ length: 40 }, (_, at) => [
      `n${at}.mails.other.test`,
      { host: `m${at}.example.org`, mail: true },
    ]),
  ),
  // Reverse look-ups.
  "1.0.0.10.in-addr.arpa": { host: "a.web.skydns.test" },
  "2.0.0.10.in-addr.arpa": { host: "b.web.skydns.test.", ttl: 12 },
  "3.0.0.10.in-addr.arpa": { host: "10.0.0.3" },
  "1.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa": { host: "d.web.skydns.test" },
};

export const records: readonly (readonly [key: string, value: string])[] = Object.entries(byName).map(
  ([name, value]) => [`/skydns/${name.split(".").reverse().join("/")}`, JSON.stringify(value)],
);

const types = ["A", "AAAA", "CNAME", "SRV", "TXT", "PTR", "MX", "NS", "SOA", "ANY", "HINFO"];

/** Each name with a record, each name above one, some that do not exist, and some with wildcards: with each type. */
export const questions: readonly Asked[] = [
  ...new Set([
    ...Object.keys(byName)
      .filter((name) => !/^n\d/.test(name))
      .flatMap((name) => [name, name.slice(name.indexOf(".") + 1)])
      .filter((name) => zones.some((zone) => name === zone || name.endsWith(`.${zone}`))),
    ...[
      "many.other.test",
      "mails.other.test",
      "n1.many.other.test",
      "nowhere.skydns.test",
      "x.a.web.skydns.test",
    ],
    ...[
      "WEB.skydns.TEST",
      "*.web.skydns.test",
      "any.skydns.test",
      "a.*.skydns.test",
      "*.nowhere.skydns.test",
    ],
    ...["x.*.group.skydns.test", "_80._tcp.web.skydns.test", "example.org", "test", "evilskydns.test", "."],
  ]),
].flatMap((name) => types.map((type) => ({ name, type })));
