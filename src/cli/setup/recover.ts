/**
 * Makes a new directory from the public files of the hosts, and begins a rotation, because the old keys are gone. The admin names the
 * hosts, so no host chooses where keys go. What a host answers is checked, and written again where the admin's shell will read it.
 */

import { escapeControls } from "../../base/text/printed-text.js";
import { secretsIn } from "../../extensions/reboots/secrets.js";
import { parseRevocationLists } from "../../server/tls/revocation-list.js";
import { readCertificates } from "../../tls/pem.js";
import type { CommandContext } from "../command.js";
import { badArguments, cliError, orFail } from "../failure.js";
import { textsIn } from "./apply/host-report.js";
import { HostError } from "./apply/session.js";
import { asHostError, withSessions } from "./apply/sessions.js";
import { cas } from "./certificates.js";
import type { Draft } from "./draft.js";
import { setFleetLockSecrets } from "./fleet-lock.js";
import { generationFile, historyFile, historyIn, setHistory } from "./history.js";
import { addFolders } from "./layout.js";
import {
  bucketOf,
  checkPlan,
  folderOf,
  type Host,
  hostText,
  newPlan,
  type Plan,
  parseHost,
  portOffsets,
} from "./plan.js";
import { isGeneration } from "./plan-file.js";
import { beginRotation } from "./rotation.js";
import { fleetLockSecretsFile, fleetLockVariables, revocationFile, settingIn } from "./settings.js";

interface FetchedFiles {
  readonly host: Host;
  readonly files: ReadonlyMap<string, string>;
}

const failure = (text: string) => cliError(escapeControls(text, "\n"));

export async function recover(context: CommandContext, draft: Draft): Promise<Plan> {
  if (context.positional.length === 0) throw badArguments("name the addresses of all hosts");
  if (draft.list(".").length > 0) throw failure(`${draft.directory} is not empty; choose another --dir`);
  const named = context.positional.map((text) => parseHost(text, "m"));
  const fetched = await withSessions(context, named, (sessions) =>
    Promise.all(
      named.map(async ({ address }): Promise<readonly FetchedFiles[]> => {
        const session = sessions.get(address)!;
        const report =
          session instanceof HostError ? session : await session.request("fetch").catch(asHostError);
        if (!(report instanceof HostError)) {
          const files = textsIn(report);
          return files.has("settings.env") ? [{ host: hostOf(address, files), files }] : [];
        }
        if (!report.isUnreachable) throw failure(`${address}: ${report.message}`);
        context.host.error(`Warning: ${address} is unreachable: ${report.message}\n`);
        return [];
      }),
    ),
  );
  if (fetched.flat().length === 0) throw failure('no host that answers has a member of "quorate setup"');
  return recoverFrom(
    draft,
    fetched.flat(),
    named.map(({ address }) => address),
  );
}

function hostOf(address: string, files: FetchedFiles["files"]): Host {
  const missing = ["ca.crt", "peer-ca.crt", "server.crt", "peer.crt"].find((name) => !files.has(name));
  if (missing !== undefined) throw failure(`${address} has no /etc/quorate/${missing}`);
  const setting = (variable: string): string => settingIn(files.get("settings.env")!, variable) ?? "";
  const host = parseHost(
    `${setting("ETCD_NAME")}=${setting("ETCD_ADVERTISE_CLIENT_URLS").replace("https://", "")}`,
    "",
  );
  if (host.address !== address)
    throw failure(
      `the member at ${address} has the address ${host.address}; name that one, and use --ssh-name`,
    );
  return host;
}

export function recoverFrom(draft: Draft, all: readonly FetchedFiles[], named: readonly string[]): Plan {
  const agreed = (
    what: string,
    read: (files: FetchedFiles["files"]) => string | undefined,
  ): string | undefined => {
    const other = all.find(({ files }) => read(files) !== read(all[0]!.files));
    if (other !== undefined)
      throw failure(`${all[0]!.host.address} and ${other.host.address} differ in ${what}; make them equal`);
    return read(all[0]!.files);
  };
  const file = (name: string) => agreed(`/etc/quorate/${name}`, (files) => files.get(name));
  const backups = agreed("ETCD_BACKUP_DIR", (files) =>
    settingIn(files.get("settings.env")!, "ETCD_BACKUP_DIR"),
  );
  const generation = file(generationFile)?.trim() ?? "";
  const plan = {
    ...newPlan({
      hosts: [...all.map(({ host }) => host), ...absentHosts(all, named)],
      backups,
      isCompose: false,
    }),
    isNew: false,
    generations: isGeneration(generation) ? [generation] : [],
  };
  checkPlan(plan);
  const histories = all
    .map(({ host, files }) =>
      files.has(historyFile)
        ? historyIn(`/etc/quorate/${historyFile} on ${host.address}`, files.get(historyFile)!)
        : [],
    )
    .sort((a, b) => b.length - a.length);
  if (!histories.every((lines) => lines.every((line, at) => line === histories[0]![at])))
    throw failure(
      `the hosts have diverged in /etc/quorate/${historyFile}; copy that file from one that you trust to the others`,
    );
  if (histories[0]!.length > 0) setHistory(draft, histories[0]!);
  for (const ca of cas) draft.set(`${ca}.crt`, sharedBundle(all, `${ca}.crt`));
  if (bucketOf(plan) !== undefined) draft.set("bucket.env", bucketLines(file("bucket.env") ?? ""));
  const members = file("members.env");
  if (members !== undefined) draft.set("members.env", members);
  const lists = file(revocationFile);
  if (lists !== undefined) draft.set(revocationFile, checkedLists(lists));
  addFleetLockSecrets(draft, all);
  // These only go back to the host that has sent them.
  for (const { host, files } of all)
    for (const name of ["settings.env", "server.crt", "peer.crt"])
      draft.set(`${folderOf(host)}/${name}`, files.get(name)!);
  const rotating = beginRotation(draft, plan, { lacksApps: true });
  addFolders(draft, rotating, "none");
  return rotating;
}

/** The hosts differ while a secret is being replaced, and keep the file after FleetLock was closed. The rotation ends all these secrets. */
function addFleetLockSecrets(draft: Draft, all: readonly FetchedFiles[]): void {
  const secrets = all.flatMap(({ host, files }) => {
    const text = files.get(fleetLockSecretsFile);
    if (text === undefined || !settingIn(files.get("settings.env")!, fleetLockVariables.secrets)) return [];
    return orFail(() => secretsIn(`${host.address}: ${fleetLockSecretsFile}`, Buffer.from(text)), failure);
  });
  if (secrets.length > 0) setFleetLockSecrets(draft, [...new Set(secrets)]);
}

/** The admin's shell sources these, so each becomes a plain assignment to a variable for buckets or proxies. */
function bucketLines(text: string): string {
  const lines = text.split("\n").filter((line) => !/^\s*(?:#|$)/.test(line));
  const assignments = lines.map((line, at) => {
    const [, name, , value] =
      /^(AWS_[A-Z\d_]+|(?:HTTPS?|NO)_PROXY)=(["']?)([^"'\\\p{Cc}]*)\2$/iu.exec(line) ?? [];
    if (name === undefined)
      throw failure(
        `assignment ${at + 1} of the hosts' bucket.env is no plain one to an AWS_… or …_PROXY variable; remove it there`,
      );
    return `${name}='${value}'\n`;
  });
  return assignments.join("");
}

function checkedLists(text: string): string {
  try {
    parseRevocationLists(Buffer.from(text));
    return text;
  } catch (error) {
    throw failure(`the hosts' ${revocationFile}: ${(error as Error).message}`);
  }
}

/** The members that all hosts list, and that are down or empty. Only `remove-host` removes one. */
function absentHosts(all: readonly FetchedFiles[], named: readonly string[]): readonly Host[] {
  const [first, ...others] = all.map(({ files }) =>
    (settingIn(files.get("settings.env")!, "ETCD_INITIAL_CLUSTER") ?? "").split(","),
  );
  const withClientPort = (entry: string): string =>
    entry
      .replace("https://", "")
      .replace(/(?<=:)\d{1,5}$/, (port) => String(Number(port) - portOffsets.peer));
  const absent = first!
    .filter((entry) => entry !== "" && others.every((list) => list.includes(entry)))
    .map((entry) => parseHost(withClientPort(entry), ""))
    .filter(({ name }) => !all.some(({ host }) => host.name === name));
  const unnamed = absent.find(({ address }) => !named.includes(address));
  if (unnamed !== undefined)
    throw failure(`the hosts also list ${hostText(unnamed)}; name it too, even if it is down`);
  return absent;
}

/** The CAs that all hosts trust. In each phase of an interrupted rotation, those have issued the certificates in use. */
function sharedBundle(all: readonly FetchedFiles[], name: string): string {
  const [first, ...others] = all.map(({ host, files }) => {
    const file = { name: `${host.address}: ${name}`, bytes: Buffer.from(files.get(name)!) };
    return orFail(() => readCertificates(file), failure);
  });
  const shared = first!.filter(({ publicKey }) =>
    others.every((bundle) => bundle.some((ca) => ca.publicKey.equals(publicKey))),
  );
  if (shared.length === 0) throw failure(`the hosts share no CA in ${name}, so they are not of one cluster`);
  return shared.join("");
}
