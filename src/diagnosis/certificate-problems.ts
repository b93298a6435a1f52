/**
 * Certificates that end soon, and files with which the next start or connection would fail. Each member judges its own
 * (server/tls/certificate-inventory.ts), by its own clock unless the others disagree with that (clock-problems.ts).
 */
import { durationText } from "../base/text/quantities.js";
import type { OwnCertificate } from "../gen/quorate.js";
import { type MemberView, type Problem, shownName } from "./cluster-view.js";

type ReportingMember = Pick<MemberView, "name" | "certificates">;

export const renewalAdvice =
  "Run this in the folder of the cluster's setup, and copy the files that it names: quorate setup renew. With a CA of your own, get new files from there. Members reload them without a restart";
const automaticAdvice =
  "The member has made this certificate itself. Delete the file, and restart the member";
const firstRenewalAdvice =
  "Make sure that a program renews it. This note ends with the first renewal, and a late one becomes a problem";
const repairAdvice = "Repair the file or its permissions. The member reads it again without a restart";
const handshakeAdvice =
  "Each must accept the peer certificate of the other, or a restart separates them. Compare their CA bundles, revocation lists and allowed names: a CA's rotation may have missed a member, and etcd reads its bundle only at its start";

interface MemberCertificate extends OwnCertificate {
  readonly name: string;
  readonly leftMs: number;
  readonly isDue: boolean;
}

/** Reports expired certificates. They explain broken connections, so they come first. */
export function expiredProblems(members: readonly ReportingMember[]): readonly Problem[] {
  return dueProblems(ownOf(members).filter(({ isDue, leftMs }) => isDue && leftMs < 0));
}

/** Reports certificates that work now, but will stop working. */
export function expiringProblems(members: readonly ReportingMember[]): readonly Problem[] {
  const due = ownOf(members).filter(({ isDue, leftMs }) => isDue && leftMs >= 0);
  return [
    ...members.flatMap(unusableProblems),
    ...handshakeProblems(members),
    ...dueProblems(due),
    ...clientProblems(members),
    ...members.flatMap(unreadableProblems),
  ];
}

function unusableProblems(member: ReportingMember): readonly Problem[] {
  return (member.certificates?.faults?.unusable ?? []).map(({ reason, effect }) => ({
    code: "certificate_file_unusable",
    members: [shownName(member)],
    text: `${shownName(member)} cannot use a certificate file: ${reason}`,
    advice: `${effect}. ${repairAdvice}`,
  }));
}

/** One for each two members. A member cannot know that the files of the other one are just being replaced. */
function handshakeProblems(members: readonly ReportingMember[]): readonly Problem[] {
  const changing = members.filter(({ certificates }) => certificates?.faults?.isChanging).map(shownName);
  const failed = members.flatMap((member) =>
    (member.certificates?.faults?.failedHandshakes ?? [])
      .filter(({ peer }) => !changing.includes(peer))
      .map(({ peer, reason }) => ({
        both: [shownName(member), peer].sort(),
        detail: `From ${shownName(member)} to ${peer}: ${reason.replaceAll('"', "'")}`,
      })),
  );
  return grouped(failed, ({ both }) => both.join()).map((same) => ({
    code: "peer_tls_failing",
    members: same[0]!.both,
    text: `${same[0]!.both.join(" and ")} depend on their open connections: a new one fails for a certificate`,
    advice: [handshakeAdvice, ...same.map(({ detail }) => detail)].join(". "),
  }));
}

function unreadableProblems(member: ReportingMember): readonly Problem[] {
  return (member.certificates?.unreadable ?? []).map((reason) => ({
    code: "certificate_file_unusable",
    members: [shownName(member)],
    text: `${shownName(member)} cannot read a certificate file, so its expiry is unknown: ${reason}`,
    advice: repairAdvice,
  }));
}

/** A new certificate for one day is no problem if a program renews it. Until one has, nobody knows. */
export function firstRenewalNotes(members: readonly ReportingMember[]): readonly Problem[] {
  const waiting = ownOf(members).filter(({ isDue, awaitsFirstRenewal }) => !isDue && awaitsFirstRenewal);
  return byFile(waiting).map((same) => ({
    code: "certificate_not_renewed",
    members: namesOf(same),
    text: `${textOf(same)}, and has not been renewed since the member started`,
    advice: firstRenewalAdvice,
  }));
}

function ownOf(members: readonly ReportingMember[]): readonly MemberCertificate[] {
  const all = members.flatMap((member) => {
    const { own = [], nowMs = 0 } = member.certificates ?? {};
    return own.map((one) => ({
      ...one,
      name: shownName(member),
      leftMs: one.endMs - nowMs,
      isDue: one.dueMs > 0 && nowMs >= one.dueMs,
    }));
  });
  return all.toSorted((a, b) => a.endMs - b.endMs);
}

function dueProblems(found: readonly MemberCertificate[]): readonly Problem[] {
  return byFile(found).map((same) => ({
    code: `${same[0]!.isCa ? "ca" : "certificate"}_${same[0]!.leftMs < 0 ? "expired" : "expiring"}`,
    members: namesOf(same),
    endMs: same[0]!.endMs,
    text: textOf(same),
    advice: same[0]!.isAutomatic ? automaticAdvice : renewalAdvice,
  }));
}

/** Members mostly have the same files, which were issued on the same day. */
function byFile(found: readonly MemberCertificate[]): readonly (readonly MemberCertificate[])[] {
  return grouped(found, (one) => `${titleOf(one)} ${dayOf(one.endMs)}`);
}

function titleOf({ isCa, subject, file }: OwnCertificate): string {
  return isCa ? `The CA ${subject} in ${file}` : `The certificate ${file}`;
}

function namesOf(same: readonly MemberCertificate[]): readonly string[] {
  return [...new Set(same.map(({ name }) => name))].sort();
}

function textOf(same: readonly MemberCertificate[]): string {
  return `${titleOf(same[0]!)} of ${namesOf(same).join(", ")} ${endText(same[0]!)}`;
}

function clientProblems(members: readonly ReportingMember[]): readonly Problem[] {
  const reports = members.flatMap(({ certificates }) => certificates ?? []);
  const all = reports
    .flatMap(({ clients, nowMs }) => clients.map((one) => ({ ...one, leftMs: one.endMs - nowMs })))
    .sort((a, b) => a.endMs - b.endMs);
  const advice = `${renewalAdvice}, but a client may need one. This is reported until it connects with the new certificate`;
  const problems = grouped(all, ({ user, endMs }) => `${user} ${dayOf(endMs)}`).map((same): Problem => {
    const first = same[0]!;
    const addresses = [...new Set(same.map(({ address }) => address || "a unix socket"))].sort().join(", ");
    const who = first.user === "" ? "a client" : `the user ${first.user}`;
    return {
      code: "client_certificate_expiring",
      members: [],
      endMs: first.endMs,
      text: `The certificate of ${who} at ${addresses} ${endText(first)}`,
      advice,
    };
  });
  const more = Math.max(0, ...reports.map(({ moreClients }) => moreClients));
  if (more === 0) return problems;
  return [
    ...problems,
    {
      code: "client_certificate_expiring",
      members: [],
      endMs: all.at(-1)?.endMs,
      text: `The certificates of at least ${more} more clients expire soon`,
      advice,
    },
  ];
}

function grouped<Item>(items: readonly Item[], keyOf: (item: Item) => string): readonly (readonly Item[])[] {
  return [...new Set(items.map(keyOf))].map((key) => items.filter((item) => keyOf(item) === key));
}

export function dayOf(atMs: number): string {
  return new Date(atMs).toISOString().slice(0, 10);
}

/** "expires in 12 days (2027-01-14 09:30 UTC)" */
export function endText({ endMs, leftMs }: { readonly endMs: number; readonly leftMs: number }): string {
  const time = `${new Date(endMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
  const span = durationText(Math.abs(leftMs));
  return leftMs < 0 ? `expired ${span} ago (${time})` : `expires in ${span} (${time})`;
}
