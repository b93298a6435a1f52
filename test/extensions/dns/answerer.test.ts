/** What the DNS server does with input that is damaged, hostile or early. The usual answers are compared in coredns.test.ts. */
import { type Answer, type DecodedPacket, decode, encode } from "dns-packet";
import * as fc from "fast-check";
import { beforeEach, describe, expect, test } from "vitest";
import { DnsAnswerer } from "../../../src/extensions/dns/answerer.js";
import { dnsLimits } from "../../../src/extensions/dns/limits.js";
import type { Problem } from "../../../src/extensions/dns/problem-reports.js";
import { questionBytes } from "../../support/clients/dns-client.js";
import { runs } from "../../support/vitest/runs.js";

const prefix = "/skydns/test/zone";
let answerer: DnsAnswerer;
let problems: Problem[];
let askedLeases: bigint[];
/** Timers that wait. `pass` fires them. */
let timers: (() => void)[];
let nowMs: number;

beforeEach(() => {
  [problems, askedLeases, timers, nowMs] = [[], [], [], 0];
  const clock = {
    nowMs: () => nowMs,
    monotonicMs: () => nowMs,
    every: () => () => {},
    after: (_delayMs: number, fire: () => void) => {
      timers.push(fire);
      return () => {};
    },
  };
  answerer = new DnsAnswerer(
    { zones: ["zone.test"], prefix: "/skydns" },
    {
      clock,
      report: (problem) => problems.push(problem),
      askLeases: (leases) => askedLeases.push(...leases),
    },
  );
});

function pass(ms: number): void {
  nowMs += ms;
  for (const fire of timers.splice(0)) fire();
}

function load(values: Readonly<Record<string, string>>): void {
  answerer.apply({ kind: "start" });
  put(values);
  answerer.apply({ kind: "loaded" });
}

function put(values: Readonly<Record<string, string | undefined>>, lease = 0n): void {
  const changes = Object.entries(values).map(([key, value]) => ({ key: `${prefix}/${key}`, value, lease }));
  answerer.apply({ kind: "changes", changes });
}

function ask(name: string, type = "A"): { code: string; data: unknown[]; ttls: unknown[] } {
  const answer = decode(answerer.answer(questionBytes({ name, type }, 1), { overTcp: false })!);
  const records = answer.answers as { data: unknown; ttl: number }[];
  return { code: codeOf(answer), data: records.map(({ data }) => data), ttls: records.map(({ ttl }) => ttl) };
}

function codeOf(packet: DecodedPacket): string {
  return (packet as DecodedPacket & { readonly rcode: string }).rcode;
}

function codeOfBytes(message: Buffer): string {
  return codeOf(decode(answerer.answer(message, { overTcp: false })!));
}

describe("a damaged record", () => {
  const damaged = {
    "no JSON": "10.0.0.1:80",
    "a JSON text": '"10.0.0.1"',
    "a port that is a text": '{"host":"10.0.0.1","port":"80"}',
    "a port above 65535": '{"host":"10.0.0.1","port":70000}',
    "a URL as host": '{"host":"http://10.0.0.1"}',
    "an empty label": '{"host":"a..test"}',
    "a long label": `{"host":"${"a".repeat(64)}.test"}`,
    "a long name": `{"host":"${"a.".repeat(127)}test"}`,
    "an address with a zone": '{"host":"fe80::1%eth0"}',
    nothing: "",
  };

  test.each(Object.entries(damaged))("with %s fails alone, and is logged once", (_title, value) => {
    load({ "web/a": '{"host":"10.0.0.1"}', "web/b": value });
    put({ "web/b": value });
    expect(ask("b.web.zone.test").code).toBe("SERVFAIL");
    expect(ask("web.zone.test")).toMatchObject({ code: "NOERROR", data: ["10.0.0.1"] });
    expect(problems.map(({ key }) => key)).toEqual([`${prefix}/web/b`]);
    put({ "web/b": '{"host":"10.0.0.2"}' });
    expect(ask("web.zone.test").data).toEqual(["10.0.0.1", "10.0.0.2"]);
  });

  test("under a key that is no name is left out of the answers", () => {
    load({ "web/a": '{"host":"10.0.0.1"}', "web//b": '{"host":"10.0.0.2"}', "web/ü": '{"host":"10.0.0.3"}' });
    expect(ask("web.zone.test", "SRV").data).toMatchObject([{ target: "a.web.zone.test" }]);
    expect(problems).toHaveLength(2);
  });

  test("does not flood the log, however many there are", () => {
    load({});
    for (let at = 0; at < 1_000; at++) put({ [`web/${at}`]: "no" });
    expect(problems).toHaveLength(dnsLimits.problemsLoggedMax);
    pass(60_000);
    expect(problems.at(-1)!.text).toMatch(/^980 more/);
    put({ other: "no" });
    expect(problems.at(-1)!.key).toBe(`${prefix}/other`);
  });

  test("outside of the zones is nobody's concern", () => {
    load({});
    const change = { key: "/skydns/config", value: "no", lease: 0n };
    answerer.apply({ kind: "changes", changes: [change] });
    expect(problems).toEqual([]);
  });
});

describe("a message", () => {
  beforeEach(() => load({ web: '{"host":"10.0.0.1"}', a: '{"host":"10.0.0.2"}' }));

  test("of any bytes gets an answer with its own id, or none", async () => {
    const valid = questionBytes({ name: "web.zone.test", type: "A" }, 7, { ednsBytes: 1_232 });
    const changed = fc
      .array(fc.tuple(fc.nat(valid.length - 1), fc.nat(255)), { minLength: 1, maxLength: 4 })
      .map((changes) => {
        const bytes = Buffer.from(valid);
        for (const [at, byte] of changes) bytes[at] = byte;
        return bytes;
      });
    const cut = fc.nat(valid.length).map((length) => Buffer.from(valid.subarray(0, length)));
    const any = fc.uint8Array({ maxLength: 600 }).map((bytes) => Buffer.from(bytes));
    await fc.assert(
      fc.property(fc.oneof(changed, cut, any), fc.boolean(), (message, overTcp) => {
        const answer = answerer.answer(message, { overTcp });
        if (answer === undefined) return message.length < 12 || (message[2]! & 0x80) !== 0;
        return answer.readUInt16BE(0) === message.readUInt16BE(0) && (answer[2]! & 0x80) !== 0;
      }),
      { numRuns: runs(5_000) },
    );
    expect(problems).toEqual([]);
  });

  test("that is itself an answer gets none, so that two servers cannot answer each other for ever", () => {
    const answer = answerer.answer(questionBytes({ name: "web.zone.test", type: "A" }, 1), {
      overTcp: false,
    });
    expect(answerer.answer(answer!, { overTcp: false })).toBeUndefined();
  });

  test("that we do not support gets the code for it", () => {
    const question = { name: "web.zone.test", type: "A" } as const;
    const edns = { type: "OPT", name: ".", udpPayloadSize: 512, ednsVersion: 1, options: [] };
    const unknown = encode({
      type: "query",
      id: 1,
      questions: [question],
      additionals: [edns as unknown as Answer],
    });
    const answer = decode(answerer.answer(unknown, { overTcp: false })!);
    expect(answer.additionals).toMatchObject([{ type: "OPT", extendedRcode: 1 }]);
    const update = Buffer.from(questionBytes(question, 1));
    update[2] = 5 << 3;
    expect(codeOfBytes(update)).toBe("NOTIMP");
    const two = encode({ type: "query", id: 1, questions: [question, question] });
    expect(codeOfBytes(two)).toBe("FORMERR");
    const chaos = encode({ type: "query", id: 1, questions: [{ ...question, class: "CH" }] });
    expect(codeOfBytes(chaos)).toBe("REFUSED");
  });

  test("with two EDNS records is malformed", () => {
    const message = questionBytes({ name: "zone.test", type: "A" }, 1, { ednsBytes: 1_232 });
    const [question, edns] = [message.subarray(0, -11), message.subarray(-11)];
    const twice = Buffer.concat([question, edns, edns]);
    twice.writeUInt16BE(2, 10);
    expect(codeOf(decode(answerer.answer(twice, { overTcp: false })!))).toBe("FORMERR");
  });

  test("whose answer is whole is not asked again over TCP, though addresses of the servers are missing", () => {
    const hosts = Array.from({ length: 22 }, (_, at) => [
      `a${at}`,
      JSON.stringify({ host: `10.0.0.${at}`, port: 80 }),
    ]);
    load(Object.fromEntries(hosts));
    const message = questionBytes({ name: "zone.test", type: "SRV" }, 1, { ednsBytes: 900 });
    const answer = decode(answerer.answer(message, { overTcp: false })!);
    expect(answer.answers).toHaveLength(22);
    expect(answer.additionals!.length).toBeLessThan(23);
    expect(answer.flag_tc).toBe(false);
  });

  test("gets its question back as it came, whatever the case of its letters", () => {
    const message = questionBytes({ name: "wEb.ZONE.test", type: "A" }, 1);
    const answer = answerer.answer(message, { overTcp: false })!;
    expect(answer.subarray(12, message.length)).toEqual(message.subarray(12));
    expect(decode(answer).answers).toHaveLength(1);
  });

  test("with a dot inside a label does not get the records of another name", () => {
    const message = questionBytes({ name: "a.web.zone.test", type: "A" }, 1);
    put({ "web/a": '{"host":"10.0.0.3"}' });
    expect(ask("a.web.zone.test").data).toEqual(["10.0.0.3"]);
    // One label "a.web" in place of two.
    message[12] = 5;
    message[14] = ".".charCodeAt(0);
    expect(codeOfBytes(message)).toBe("NXDOMAIN");
    // One label "web.zone": this name is outside of our zone.
    const outside = questionBytes({ name: "web.zone.test", type: "A" }, 1);
    outside[12] = 8;
    outside[16] = ".".charCodeAt(0);
    expect(codeOfBytes(outside)).toBe("REFUSED");
  });
});

test("before the records are there, every answer is a failure, so that clients ask another server", () => {
  expect(ask("web.zone.test").code).toBe("SERVFAIL");
  answerer.apply({ kind: "start" });
  put({ web: '{"host":"10.0.0.1"}' });
  expect(ask("web.zone.test").code).toBe("SERVFAIL");
  answerer.apply({ kind: "loaded" });
  expect(ask("web.zone.test").code).toBe("NOERROR");
});

test("while all records are read again, the old ones are served", () => {
  load({ old: '{"host":"10.0.0.1"}' });
  answerer.apply({ kind: "start" });
  put({ new: '{"host":"10.0.0.2"}' });
  expect([ask("old.zone.test").code, ask("new.zone.test").code]).toEqual(["NOERROR", "NXDOMAIN"]);
  answerer.apply({ kind: "loaded" });
  expect([ask("old.zone.test").code, ask("new.zone.test").code]).toEqual(["NXDOMAIN", "NOERROR"]);
});

test("aliases that multiply at each step end soon", () => {
  const levels = Array.from({ length: 9 }, (_, level) => level);
  const branches = Array.from({ length: 30 }, (_, branch) => branch);
  const aliases = levels.flatMap((level) =>
    branches.map((branch) => [`l${level}/b${branch}`, `{"host":"l${level + 1}.zone.test"}`]),
  );
  load({ ...Object.fromEntries(aliases), "l9/a": '{"host":"10.0.0.1"}' });
  // Without a bound these are 30^9 look-ups.
  expect(ask("l0.zone.test").code).toBe("NOERROR");
});

describe("a record with a lease", () => {
  beforeEach(() => {
    load({});
    put({ web: '{"host":"10.0.0.1"}' }, 5n);
  });

  test("may be kept for as long as its lease lasts, from 30 s to a day", () => {
    expect(ask("web.zone.test").ttls).toEqual([30]);
    expect(askedLeases).toEqual([5n]);
    answerer.learnLease(5n, 100);
    nowMs += 1_000;
    expect(ask("web.zone.test").ttls).toEqual([99]);
    nowMs += 8_000;
    expect(ask("web.zone.test").ttls).toEqual([91]);
    answerer.learnLease(5n, 1_000_000);
    nowMs += 1_000;
    expect(ask("web.zone.test").ttls).toEqual([86_400]);
    put({ web: '{"host":"10.0.0.1","ttl":7}' }, 5n);
    expect(ask("web.zone.test").ttls).toEqual([7]);
  });

  test("makes few questions to the leader, however often clients ask", () => {
    for (let lease = 1n; lease <= 100n; lease++) put({ [`l${lease}`]: `{"host":"10.0.0.${lease}"}` }, lease);
    for (let times = 0; times < 10; times++) ask("zone.test");
    expect(askedLeases.length).toBeLessThanOrEqual(dnsLimits.leasesAskedMax + 1);
    for (let pause = 0; pause < 10; pause++) pass(100);
    expect(new Set(askedLeases).size).toBe(100);
    // They are known now.
    const known = askedLeases.length;
    for (const lease of new Set(askedLeases)) answerer.learnLease(lease, 60);
    ask("zone.test");
    expect(askedLeases.length).toBe(known);
  });
});

describe("in a zone with more records than one question examines", () => {
  const count = dnsLimits.recordsExaminedMax + 100;
  const host = (address: string): string => JSON.stringify({ host: address });
  beforeEach(() => {
    const others = Array.from({ length: count }, (_, at) => [`s${at}/db`, host("10.0.0.1")]);
    load({ ...Object.fromEntries(others), "zz/web": host("10.0.0.9"), "zz/db": host("::9") });
  });

  test("a wildcard finds the last record", () => {
    expect(ask("web.any.zone.test")).toMatchObject({ code: "NOERROR", data: ["10.0.0.9"] });
  });

  test("an incomplete search fails, or says that its answer is truncated", () => {
    expect(ask("db.any.zone.test", "AAAA").code).toBe("SERVFAIL");
    const question = questionBytes({ name: "db.any.zone.test", type: "A" }, 1);
    expect(decode(answerer.answer(question, { overTcp: true })!).flag_tc).toBe(true);
  });
});

test.each(["A", "AAAA", "CNAME", "MX", "NS", "PTR", "SRV", "TXT", "HINFO"])(
  "a query for %s gets NXDOMAIN only if the name does not exist, because resolvers cache that for all types",
  (type) => {
    load({ "prod/shop/a": '{"host":"10.0.0.1"}' });
    const names = [
      "zone.test",
      "prod.zone.test",
      "shop.prod.zone.test",
      "a.shop.prod.zone.test",
      "sho.prod.zone.test",
    ];
    expect(names.map((name) => ask(name, type).code)).toEqual([...Array(4).fill("NOERROR"), "NXDOMAIN"]);
  },
);

test("an alias with a text has its target's address, and its own text", () => {
  load({ shop: '{"host":"10.0.0.1"}', alias: '{"host":"shop.zone.test","port":80,"text":"hello"}' });
  expect(ask("alias.zone.test").data).toEqual(["shop.zone.test", "10.0.0.1"]);
  expect(ask("alias.zone.test", "SRV").data).toMatchObject([{ target: "shop.zone.test", port: 80 }]);
  expect(ask("alias.zone.test", "TXT").data.map(String)).toEqual(["hello"]);
});
