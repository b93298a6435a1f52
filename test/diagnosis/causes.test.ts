/** If this fails, one cause gives many findings, or a second cause is listed as an effect of the first. */
import { expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { detailsOf, findingsOf, rules } from "../../src/diagnosis/causes.js";
import type { MemberStatus, MemberView } from "../../src/diagnosis/cluster-view.js";
import type { ProblemCode } from "../../src/diagnosis/problem-codes.js";
import { CertificateReport, OwnCertificate } from "../../src/gen/quorate.js";
import type { TroubleKind } from "../../src/net/api/maintenance/troubles.js";

const dayMs = 86_400_000;
const nowMs = 1_000 * dayMs;

type Given = Partial<Omit<MemberView, "status">> & { readonly status?: Partial<MemberStatus> | "silent" };

/** Members m1, m2 and so on, of which m1 leads. */
function findings(...given: readonly Given[]) {
  const members = given.map(({ status, ...more }, at) => {
    const usual = { isLeader: at === 0, hasLeader: true, appliedIndex: 9_000, errors: [], troubles: [] };
    const said = status === "silent" ? undefined : { ...usual, ...status };
    return { id: `${at + 1}`, name: `m${at + 1}`, urls: [], isLearner: false, status: said, ...more };
  });
  return findingsOf({ members: members as MemberView[], alarms: [], revision: "1", newestIndex: 9_000 });
}

function summary(...given: readonly Given[]): readonly string[] {
  return findings(...given).map(({ code, members, related }) =>
    [`${code} ${members}`, ...related.map((one) => one.code)].join(" + "),
  );
}

/** `days`: the time that each file has left. */
function expiring(days: Readonly<Record<string, number>>, aheadDays = 0): Given {
  const own = Object.entries(days).map(([file, left]) => {
    const endMs = nowMs + left * dayMs;
    return newMessage(OwnCertificate, { file, isCa: file.includes("ca"), endMs, dueMs: endMs - 30 * dayMs });
  });
  return { certificates: newMessage(CertificateReport, { nowMs: nowMs + aheadDays * dayMs, own }) };
}

function refusedByTls(reason: string, ...ids: readonly string[]): Given {
  return { brokenLinks: new Map(ids.map((id) => [id, { reason, isRefusal: false, isTlsFailure: true }])) };
}

const troubled = (...kinds: readonly TroubleKind[]) => ({ troubles: kinds.map((kind) => ({ kind })) });
const full = { $case: "disk", value: "no space" } as const;
const degraded = { $case: "degraded", value: { reason: "it lags", isMitigated: true } } as const;
const down: Given = { status: "silent" };
const leaderless: Given = { status: { isLeader: false, hasLeader: false } };
const onFullDisk: Given = { status: { ...troubled(degraded, full), appliedIndex: 0 } };
const thirdAhead = (days: number): Given => ({
  clocks: new Map([
    ["2", 0],
    ["3", days * dayMs],
  ]),
});

test.each<[string, Given[], string[]]>([
  ["a stopped member", [{}, {}, down], ["member_down m3 + low_tolerance"]],
  ["a lost quorum", [leaderless, down, down], ["no_leader m2,m3 + member_down + member_down"]],
  ["a full disk", [{}, {}, onFullDisk], ["disk_full m3 + low_tolerance + member_lagging + member_degraded"]],
  [
    "disks that fill together",
    [{}, { status: troubled(full) }, { status: troubled(full) }],
    ["disk_full m2,m3 + disk_full"],
  ],
  [
    "a CA in two files, and a certificate that ends with it",
    [expiring({ tls: 9, ca: 9, "peer-ca": 9 })],
    ["ca_expiring m1 + certificate_expiring + ca_expiring"],
  ],
  [
    "expired certificates that separate all members",
    [
      { ...leaderless, ...expiring({ peer: -1 }), ...refusedByTls("certificate has expired", "2", "3") },
      { ...leaderless, ...expiring({ peer: -1 }) },
      { ...leaderless, ...expiring({ peer: -1 }) },
    ],
    ["certificate_expired m1,m2,m3 + no_leader + peer_tls_failing + peer_tls_failing"],
  ],
  [
    "a clock by which all certificates have expired",
    [
      { ...thirdAhead(400), ...refusedByTls("certificate has expired", "3") },
      {},
      expiring({ tls: 300 }, 400),
    ],
    ["clock_skewed m3 + peer_tls_failing + low_tolerance"],
  ],
])("%s is one finding", (_, given, expected) => {
  expect(summary(...given)).toEqual(expected);
});

test.each<[string, Given[], ProblemCode[]]>([
  ["two stopped members of five", [{}, {}, {}, down, down], ["member_down", "member_down"]],
  [
    "a full disk, and another degraded member",
    [{}, { status: troubled(degraded) }, onFullDisk],
    ["disk_full", "member_degraded"],
  ],
  [
    "a lost quorum, and an expiring certificate",
    [{ ...leaderless, ...expiring({ tls: 9 }) }, down, down],
    ["no_leader", "certificate_expiring"],
  ],
  [
    "a stopped member, and two that refuse each other",
    [
      {
        ...leaderless,
        brokenLinks: new Map([
          ...refusedByTls("unknown authority", "2").brokenLinks!,
          ["3", { reason: "", isRefusal: false }],
        ]),
      },
      leaderless,
      down,
    ],
    ["no_leader", "peer_tls_failing"],
  ],
  [
    "a CA, and a certificate of another day",
    [expiring({ ca: 20, tls: 3 })],
    ["certificate_expiring", "ca_expiring"],
  ],
  [
    "a wrong clock, and a certificate that is really due",
    [thirdAhead(400), {}, expiring({ tls: 9 }, 400)],
    ["clock_skewed", "certificate_expiring"],
  ],
  [
    "a wrong clock, and an unknown CA",
    [{ ...thirdAhead(1), ...refusedByTls("unknown authority", "3") }, {}, {}],
    ["peer_tls_failing", "clock_skewed"],
  ],
])("%s are two findings", (_, given, expected) => {
  expect(findings(...given).map(({ code }) => code)).toEqual(expected);
});

test("a finding names each related problem, and gives no advice twice", () => {
  const [certificates] = findings(expiring({ a: 9, b: 9 }));
  expect(detailsOf(certificates!)).toEqual([
    certificates!.advice,
    expect.stringMatching(/^Also: The certificate b /),
  ]);
  const [stopped] = findings({}, {}, down);
  expect(detailsOf(stopped!).slice(1)).toEqual([
    "Also: No further member may fail",
    "  If one more stops, writes stop too",
  ]);
});

test("no code is among its own indirect causes, so the search for a cause ends", () => {
  const follow = (path: readonly ProblemCode[]): void => {
    const last = path.at(-1)!;
    const effects = rules.flatMap(({ causes, effects }) => (causes.includes(last) ? effects : []));
    for (const effect of new Set(effects.filter((one) => one !== last))) {
      expect(path).not.toContain(effect);
      follow([...path, effect]);
    }
  };
  for (const code of new Set(rules.flatMap(({ causes }) => causes))) follow([code]);
});
