/**
 * What is in the directory of a cluster. Each function adds what is missing and leaves the rest, so any command can be repeated.
 *
 *     setup.json, ca.key, peer-ca.key, …   the plan, and the originals of what the folders share
 *     hosts/ADDRESS/                       all that one member needs
 *     admin/                               the certificate of root, which admin.env names
 *     apps/NAME/                           all that one application needs
 */
import { randomBytes } from "node:crypto";
import { writePkcs12 } from "../../base/certificates/pkcs12.js";
import { newBackupKey } from "../../storage/backups/encryption/new-key.js";
import { addCa, cas, certificateOf, issue, privateKeyOf, type Renewal } from "./certificates.js";
import { addComposeProject, memberUser } from "./compose-project.js";
import type { Draft } from "./draft.js";
import { installScript } from "./install-script.js";
import { folderOf, type Host, type Plan, planFile, planText } from "./plan.js";
import { addClientSettings, addMemberSettings } from "./settings.js";

export const rootPair = "admin/root";

const newPassword = (): string => `${randomBytes(16).toString("hex")}\n`;

/** Only for a new cluster. If one of these is lost later, a new one would not replace it. */
export function addSecrets(draft: Draft): void {
  const clusterTag = randomBytes(4).toString("hex");
  for (const ca of cas) addCa(draft, ca, clusterTag);
  draft.add("root-password", newPassword());
}

/** For a cluster that has had no bucket. */
export function addBucket(draft: Draft, bucketSettings: string): void {
  draft.set("bucket.env", bucketSettings);
  // An interrupted run may have left one half of a pair.
  if (draft.has("backup-key.txt") || draft.has("backup-recipients.txt")) return;
  const { identity, recipients } = newBackupKey();
  draft.set("backup-key.txt", identity);
  draft.set("backup-recipients.txt", recipients);
}

export function addFolders(draft: Draft, plan: Plan, renewal: Renewal): void {
  for (const host of plan.hosts) addHost(draft, plan, host, renewal);
  addAdmin(draft, plan, renewal);
  for (const name of appsIn(draft)) addApp(draft, plan, name, renewal);
  if (plan.isCompose) addComposeProject(draft, plan);
  draft.set(planFile, planText(plan));
}

function appsIn(draft: Draft): readonly string[] {
  return draft
    .list("apps")
    .filter(
      (name) =>
        draft.isFolder(`apps/${name}`) &&
        ["crt", "key"].some((ending) => draft.has(`apps/${name}/client.${ending}`)),
    );
}

function addHost(draft: Draft, plan: Plan, host: Host, renewal: Renewal): void {
  const folder = folderOf(host);
  // With its spaces, this is the name of no application, so a member's certificate has the rights of none.
  const member = {
    commonName: `quorate member ${host.name}`,
    purposes: ["serverAuth", "clientAuth"],
  } as const;
  // In a container, the health check and a published port use these.
  const local = plan.isCompose ? ["localhost", "127.0.0.1"] : [];
  issue(draft, { ...member, path: `${folder}/server`, ca: "ca", hosts: [host.address, ...local] }, renewal);
  // Peers check the address that a connection comes from. Linux connects to all of 127.0.0.0/8 from 127.0.0.1.
  const sources = new Set([host.address, host.address.replace(/^127\.[\d.]+$/, "127.0.0.1")]);
  issue(draft, { ...member, path: `${folder}/peer`, ca: "peer-ca", hosts: [...sources] }, renewal);
  copyTo(draft, folder, "ca.crt", "peer-ca.crt", "root-password");
  if (plan.bucket !== undefined)
    copyTo(draft, folder, "backup-recipients.txt", ...(plan.isCompose ? [] : ["bucket.env"]));
  addMemberSettings(draft, `${folder}/settings.env`, host, plan);
  if (plan.isCompose) draft.setOwner(folder, memberUser());
  else draft.add(`${folder}/install`, installScript);
}

function addAdmin(draft: Draft, plan: Plan, renewal: Renewal): void {
  issue(
    draft,
    { path: rootPair, ca: "ca", commonName: "root", purposes: ["clientAuth"], hosts: [] },
    renewal,
  );
  copyTo(draft, "admin", "ca.crt");
  addBrowserFile(draft);
  const hasBucket = plan.bucket !== undefined;
  if (!plan.isCompose) addClientSettings(draft, "admin.env", plan, { pair: rootPair, hasBucket });
  else {
    draft.setOwner("admin", memberUser());
    if (hasBucket && draft.has("backup-key.txt")) copyTo(draft, "admin", "backup-key.txt");
  }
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

export function addApp(draft: Draft, plan: Plan, name: string, renewal: Renewal): void {
  const folder = `apps/${name}`;
  issue(
    draft,
    { path: `${folder}/client`, ca: "ca", commonName: name, purposes: ["clientAuth"], hosts: [] },
    renewal,
  );
  copyTo(draft, folder, "ca.crt");
  addClientSettings(draft, `${folder}/client.env`, plan, { pair: "client", hasBucket: false });
}

/** A copy follows its original, and stays while the operator keeps the original elsewhere. A copy of a private key never changes. */
function copyTo(draft: Draft, folder: string, ...originals: readonly string[]): void {
  for (const original of originals) {
    const copy = `${folder}/${original}`;
    const stays = draft.has(copy) && (!draft.has(original) || original === "backup-key.txt");
    if (!stays) draft.set(copy, draft.read(original).bytes);
  }
}
