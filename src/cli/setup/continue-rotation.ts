/** Takes a rotation to its next phase, once the members confirm the present one over new connections. */

import { escapeControls } from "../../base/text/printed-text.js";
import type { QuorateClient } from "../../client/index.js";
import type { CertificateReport } from "../../gen/quorate.js";
import { readCertificates } from "../../tls/pem.js";
import { cliError } from "../failure.js";
import { certificateOf } from "./certificates.js";
import type { Draft } from "./draft.js";
import { unknownMemberText } from "./history.js";
import { addFolders, memberPrefix } from "./layout.js";
import { hasOwnUsers } from "./own-users.js";
import { folderOf, type Host, type Plan, rotationPhases, urlOf } from "./plan.js";
import { planFile, planText } from "./plan-file.js";
import { rootPasswordOf } from "./secrets.js";

const refusal = (text: string) => cliError(escapeControls(text, "\n"));

/** Returns the plan of the next phase, or without a rotation. `isForced`: also while clients use the old CA. Errors: CliFailure, QuorateClientError. */
export async function continueRotation(
  client: QuorateClient,
  { draft, plan }: { readonly draft: Draft; readonly plan: Plan },
  { isForced }: { readonly isForced: boolean },
): Promise<Plan> {
  const rotation = plan.rotation!;
  const { members } = await client.cluster.memberList();
  const unknown = unknownMemberText(members, plan.hosts);
  if (unknown !== undefined) throw refusal(unknown);
  const reports = await Promise.all(plan.hosts.map((host) => reportOf(client, host)));
  for (const [at, host] of plan.hosts.entries()) {
    const problem = problemOf(draft, host, reports[at]);
    if (problem !== undefined)
      throw refusal(`the rotation does not continue, because ${host.name} ${problem}`);
  }
  const old = rotation.phase === "trust" && !isForced ? await oldClients(client, draft, plan) : [];
  if (old.length > 0)
    throw refusal(
      `these still connect with the old CA:\n${old.map((line) => `  ${line}\n`).join("")}Give them their new files, or lock them out with --now`,
    );
  // A member reloads its CAs, and keeps the connections that the old one has admitted.
  const left = rotation.phase === "only new" ? reports.flatMap((report) => oldClientsIn(draft, report)) : [];
  if (left.length > 0)
    throw refusal(`${left[0]} is still connected with the old CA; restart the members one at a time`);
  const phase = rotationPhases[rotationPhases.indexOf(rotation.phase) + 1];
  // Until now, whoever had the old CA could have changed it again.
  if (phase === undefined) await setRootPassword(client, draft);
  const next = { ...plan, rotation: phase && { ...rotation, phase } };
  // The phase is on the disk before the files that follow from it.
  draft.set(planFile, planText(next));
  addFolders(draft, next, "none");
  return next;
}

/** A standby keeps the password of its primary. */
export async function setRootPassword(client: QuorateClient, draft: Draft): Promise<void> {
  if (await hasOwnUsers(client)) await client.auth.userChangePassword("root", rootPasswordOf(draft));
}

/** A line for each client that is connected with a certificate of another CA than the new one. */
export async function oldClients(
  client: QuorateClient,
  draft: Draft,
  plan: Plan,
): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const host of plan.hosts) lines.push(...oldClientsIn(draft, await reportOf(client, host)));
  return [...new Set(lines)];
}

function oldClientsIn(draft: Draft, report: CertificateReport | undefined): readonly string[] {
  const { subject } = certificateOf(draft, "ca");
  return (report?.issuers?.issuers ?? [])
    .filter(({ issuer }) => issuer !== subject)
    .flatMap(({ clients, moreClients }) => [
      ...clients
        .filter(({ user }) => !user.startsWith(memberPrefix))
        .map(({ user, address }) => escapeControls(`${user} at ${address}`)),
      ...(moreClients > 0 ? [`and ${moreClients} more at one member`] : []),
    ]);
}

async function reportOf({ load }: QuorateClient, host: Host): Promise<CertificateReport | undefined> {
  return (await load.member({ endpoint: urlOf(host, "client") })).certificates;
}

function problemOf(draft: Draft, host: Host, report: CertificateReport | undefined): string | undefined {
  const { own = [], faults } = report ?? {};
  for (const name of ["ca.crt", "peer-ca.crt", "server.crt", "peer.crt"]) {
    const wanted = readCertificates(draft.read(`${folderOf(host)}/${name}`)).map(
      ({ subject, validTo }) => `${subject.replaceAll("\n", ", ")} ${Date.parse(validTo)}`,
    );
    const loaded = own
      .filter(({ file }) => file.endsWith(`/${name}`))
      .map(({ subject, endMs }) => `${subject} ${endMs}`);
    if (String([...new Set(loaded)].sort()) !== String([...new Set(wanted)].sort()))
      return `does not use ${name} of its folder yet`;
  }
  const [failed] = faults?.failedHandshakes ?? [];
  return failed && `cannot open a new connection to ${failed.peer}: ${failed.reason}`;
}
