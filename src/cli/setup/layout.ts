/**
 * What is in the directory of a cluster. Each function adds what is missing and leaves the rest, so any command can be repeated.
 * `issuance.ts` decides which certificates change.
 *
 *     setup.json, ca.key, peer-ca.key, …   the plan, and the originals of what the folders share
 *     hosts/ADDRESS/                       all that one member needs
 *     admin/                               the certificate of root, which admin.env names
 *     apps/NAME/                           all that one application needs
 *     zincati/                             all that a machine needs for FleetLock, if that is open
 *     serials/USER                         the serial numbers of all its certificates, for a revocation
 *     host-serials/ADDRESS, revoked.crl    the same for a host, and the revocation lists of both CAs
 *     rotations/NUMBER/, replaced/         earlier secrets, and the folders of former hosts and revoked keys
 */

import { assert } from "../../base/assert.js";
import { writePkcs12 } from "../../tls/pkcs12.js";
import { addCa, type Ca, cas, certificateOf, type Leaf, privateKeyOf } from "./certificates.js";
import { addComposeProject, composeVolume, memberUser } from "./compose-project.js";
import type { Draft } from "./draft.js";
import { addZincatiSettings, hasFleetLock, zincatiFolder } from "./fleet-lock.js";
import { generationFile } from "./history.js";
import { installScript } from "./install-script.js";
import { issue, type Renewal } from "./issuance.js";
import { cleanOwnSettings } from "./own-settings.js";
import { bucketOf, folderOf, type Host, type Plan, userOf } from "./plan.js";
import { planFile, planText } from "./plan-file.js";
import { noteHost, noteSerial, revokeFormerHosts } from "./revocations.js";
import { bundleOf, replaceSecrets } from "./rotation.js";
import { addBackupKey, backupKeyFile, newPassword, newTag, passwordFile, passwordHashOf } from "./secrets.js";
import {
  addAdminSettings,
  addClientSettings,
  addMemberSettings,
  auditSettings,
  fleetLockSecretsFile,
  recipientsFile,
  revocationFile,
  stateDirectory,
} from "./settings.js";

export const rootPair = "admin/root";
/** The prefix of a member's user name. No application's name has spaces, so a member's certificate never has an application's rights. */
export const memberPrefix = "quorate member ";
const ownSettingsHead = "# Your settings for all members, such as ETCD_QUOTA_BACKEND_BYTES=4294967296.\n";

/** Creates the CAs and root's password, only for a new cluster. If one of them is lost later, a new one would not replace it. */
export function addSecrets(draft: Draft): void {
  assert(!cas.some((ca) => draft.has(`${ca}.key`)), "only a rotation replaces the key of a CA");
  const clusterTag = newTag();
  for (const ca of cas) addCa(draft, ca, clusterTag);
  draft.add(passwordFile, newPassword());
}

/** Only for a new cluster, so that an upgrade changes no member. All hosts get members.env, also later ones. */
export function addAuditLog(draft: Draft, { isCompose }: Plan): void {
  draft.add("members.env", ownSettingsHead + auditSettings(isCompose ? composeVolume : stateDirectory));
}

/** Adds the backup settings and keys to a cluster that has had no backups. */
export function addBackups(draft: Draft, bucketSettings: string | undefined): void {
  if (bucketSettings !== undefined) draft.set("bucket.env", bucketSettings);
  // An interrupted run may have left one half of a pair.
  if (!draft.has(backupKeyFile) && !draft.has(recipientsFile)) addBackupKey(draft, "");
}

/** Makes the directory agree with `plan`: first its keys and certificates, and then the files that are copied or derived. */
export function addFolders(draft: Draft, plan: Plan, renewal: Renewal): void {
  cleanOwnSettings(draft, plan);
  addCertificates(draft, plan, renewal);
  draft.add("members.env", ownSettingsHead);
  const passwordHash = passwordHashOf(draft, `${folderOf(plan.hosts[0]!)}/${passwordFile}`);
  for (const host of plan.hosts) {
    addHost(draft, plan, host);
    draft.set(`${folderOf(host)}/${passwordFile}`, passwordHash);
  }
  addAdmin(draft, plan);
  for (const name of appsIn(draft)) addAppFiles(draft, plan, name);
  if (hasFleetLock(draft)) {
    addZincatiSettings(draft, plan);
    addBundle(draft, plan, zincatiFolder, "ca");
  }
  if (plan.isCompose) addComposeProject(draft, plan);
  draft.set(planFile, planText(plan));
}

function addCertificates(draft: Draft, plan: Plan, renewal: Renewal): void {
  replaceSecrets(draft, plan);
  revokeFormerHosts(draft, plan);
  for (const host of plan.hosts) {
    for (const leaf of memberLeaves(plan, host)) issue(draft, plan, leaf, renewal);
    noteHost(draft, host);
  }
  issue(draft, plan, rootLeaf, renewal);
  for (const name of appsIn(draft)) addAppCertificate(draft, plan, name, renewal);
}

function memberLeaves({ isCompose }: Plan, host: Host): readonly Leaf[] {
  const folder = folderOf(host);
  const member = { commonName: `${memberPrefix}${host.name}`, holder: "member", isForJson: false } as const;
  // In a container, the health check and a published port use these.
  const local = isCompose ? ["localhost", "127.0.0.1"] : [];
  // Peers check the address that a connection comes from. Linux connects to all of 127.0.0.0/8 from 127.0.0.1.
  const sources = new Set([host.address, host.address.replace(/^127\.[\d.]+$/, "127.0.0.1")]);
  return [
    { ...member, path: `${folder}/server`, ca: "ca", hosts: [host.address, ...local] },
    { ...member, path: `${folder}/peer`, ca: "peer-ca", hosts: [...sources] },
  ];
}

const rootLeaf: Leaf = {
  path: rootPair,
  ca: "ca",
  commonName: "root",
  holder: "root",
  hosts: [],
  isForJson: false,
};

export function appLeaf(plan: Plan, name: string): Leaf {
  const [commonName, isForJson] = [userOf(plan, name), plan.jsonApps.includes(name)];
  return { path: `apps/${name}/client`, ca: "ca", commonName, holder: "app", hosts: [], isForJson };
}

function addAppCertificate(draft: Draft, plan: Plan, name: string, renewal: Renewal): void {
  const leaf = appLeaf(plan, name);
  noteSerial(draft, leaf);
  issue(draft, plan, leaf, renewal);
  noteSerial(draft, leaf);
}

export function appsIn(draft: Draft): readonly string[] {
  return draft
    .list("apps")
    .filter(
      (name) =>
        draft.isFolder(`apps/${name}`) &&
        ["crt", "key"].some((ending) => draft.has(`apps/${name}/client.${ending}`)),
    );
}

function addHost(draft: Draft, plan: Plan, host: Host): void {
  const folder = folderOf(host);
  for (const ca of cas) addBundle(draft, plan, folder, ca);
  copyTo(draft, folder, revocationFile);
  if (plan.backups !== undefined) copyTo(draft, folder, recipientsFile);
  if (hasFleetLock(draft)) copyTo(draft, folder, fleetLockSecretsFile);
  addMemberSettings(draft, `${folder}/settings.env`, host, plan);
  if (plan.isCompose) draft.setOwner(folder, memberUser());
  else addServiceFiles(draft, plan, folder);
}

function addServiceFiles(draft: Draft, plan: Plan, folder: string): void {
  copyTo(draft, folder, "members.env", ...(bucketOf(plan) === undefined ? [] : ["bucket.env"]));
  if (plan.generations.length > 0 || draft.has(`${folder}/${generationFile}`))
    draft.set(`${folder}/${generationFile}`, plan.generations.at(-1) ?? "");
  draft.set(`${folder}/install`, installScript);
}

function addAdmin(draft: Draft, plan: Plan): void {
  addBundle(draft, plan, "admin", "ca");
  addBrowserFile(draft);
  if (plan.isCompose) addAdminVolume(draft, plan);
  else addAdminSettings(draft, plan, { pair: rootPair, backupKeyFile });
}

function addAdminVolume(draft: Draft, plan: Plan): void {
  draft.setOwner("admin", memberUser());
  if (plan.backups === undefined || !draft.has(backupKeyFile)) return;
  // The copy of a private key only grows.
  const [key, copy] = [draft.read(backupKeyFile).bytes, `admin/${backupKeyFile}`];
  if (!draft.has(copy) || key.includes(draft.read(copy).bytes)) draft.set(copy, key);
  else if (plan.rotation !== undefined && !draft.read(copy).bytes.includes(key))
    draft.set(copy, Buffer.concat([key, draft.read(copy).bytes]));
}

function addBrowserFile(draft: Draft): void {
  const [file, passwordFile] = [`${rootPair}.p12`, `${rootPair}.p12-password`];
  if (!draft.has(`${rootPair}.key`)) return;
  const certificate = certificateOf(draft, rootPair);
  // The file has the certificate unencrypted.
  if (draft.has(file) && draft.has(passwordFile) && draft.read(file).bytes.includes(certificate.raw)) return;
  draft.add(passwordFile, newPassword());
  const password = draft.read(passwordFile).bytes.toString().trim();
  const name = `root (${certificate.issuer.replace("CN=", "")})`;
  draft.set(file, writePkcs12({ name, certificate, privateKey: privateKeyOf(draft, rootPair), password }));
}

export function addApp(draft: Draft, plan: Plan, name: string): void {
  addAppCertificate(draft, plan, name, "none");
  addAppFiles(draft, plan, name);
}

function addAppFiles(draft: Draft, plan: Plan, name: string): void {
  addBundle(draft, plan, `apps/${name}`, "ca");
  addClientSettings(draft, `apps/${name}/client.env`, plan, "client");
}

function addBundle(draft: Draft, plan: Plan, folder: string, ca: Ca): void {
  if (plan.rotation === undefined) copyTo(draft, folder, `${ca}.crt`);
  else draft.set(`${folder}/${ca}.crt`, bundleOf(draft, plan, ca));
}

/** A copy follows its original, and stays while the operator keeps the original elsewhere. */
function copyTo(draft: Draft, folder: string, ...originals: readonly string[]): void {
  for (const original of originals) {
    const copy = `${folder}/${original}`;
    if (draft.has(original) || !draft.has(copy)) draft.set(copy, draft.read(original).bytes);
  }
}
