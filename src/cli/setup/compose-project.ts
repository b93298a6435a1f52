/** The files of a Compose project. They are written once, and then belong to the operator. */
import { basename, resolve } from "node:path";
import { quorateVersion } from "../../base/etcd/version.js";
import { identityVariable } from "../commands/backups/restore-flags.js";
import type { Draft, Owner } from "./draft.js";
import { bucketOf, endpointsOf, folderOf, type Host, type Plan } from "./plan.js";
import { backupKeyFile } from "./secrets.js";
import { installedFolder } from "./settings.js";

/** Where a member's container has its volume. */
export const composeVolume = "/var/lib/etcd";

function currentUser(): Owner {
  return { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
}

/** Members must read their keys. Root gives those to the user of the image, and nobody else can give files away. */
export function memberUser(): Owner {
  return currentUser().uid === 0 ? { uid: 65532, gid: 65532 } : currentUser();
}

export function addComposeProject(draft: Draft, plan: Plan): void {
  draft.add(".env", `IMAGE=quorate/etcd:${quorateVersion}\n`);
  draft.add("bucket.env", '# Repeat "quorate setup cluster" with --bucket to fill this file.\n');
  const project = basename(resolve(draft.directory))
    .toLowerCase()
    .replace(/[^\w-]/g, "-");
  const user = ({ uid, gid }: Owner): string => `"${uid}:${gid}"`;
  const isMounted = plan.backups !== undefined && bucketOf(plan) === undefined;
  const backups = isMounted ? `, "${plan.backups}:${plan.backups}"` : "";
  // Names are quoted, because YAML reads some, such as "no", as other values.
  const member = (host: Host): string => `  "${host.name}":
    <<: *member
    env_file: [${folderOf(host)}/settings.env, bucket.env, members.env]
    volumes: ["${host.name}:${composeVolume}", "./${folderOf(host)}:${installedFolder}:ro"${backups}]
`;
  draft.add(
    "compose.yaml",
    `# No other project on this host may have this name, because the volumes are named after it.
name: quorate-${project}

x-member: &member
  image: \${IMAGE}
  user: ${user(memberUser())}
  read_only: true
  restart: unless-stopped
  mem_limit: 1g
  logging: { driver: local }
  healthcheck: { interval: 10s, start_period: 5m }
  # For the health check.
  environment:
    ETCDCTL_ENDPOINTS: https://127.0.0.1:2379
    ETCDCTL_CACERT: ${installedFolder}/ca.crt
    ETCDCTL_CERT: ${installedFolder}/server.crt
    ETCDCTL_KEY: ${installedFolder}/server.key

services:
${plan.hosts.map(member).join("")}  # Runs one command as the cluster's user root: docker compose run --rm quorate why
  quorate:
    image: \${IMAGE}
    user: ${user(memberUser())}
    profiles: [admin]
    entrypoint: [quorate]
    working_dir: /admin
    volumes: ["./admin:/admin"${backups}]
    env_file: [bucket.env]
    environment:
      ETCDCTL_ENDPOINTS: ${endpointsOf(plan).join()}
      ETCDCTL_CACERT: ca.crt
      ETCDCTL_CERT: root.crt
      ETCDCTL_KEY: root.key
      ${identityVariable}: ${backupKeyFile}
  # Runs "quorate setup", and is the only service that sees the keys of the CAs: docker compose run --rm setup renew
  setup:
    image: \${IMAGE}
    user: ${user(currentUser())}
    profiles: [admin]
    entrypoint: [quorate, setup]
    working_dir: /cluster
    volumes: [".:/cluster"]

volumes: { ${plan.hosts.map(({ name }) => `"${name}": {}`).join(", ")} }
`,
  );
}
