/** What a reader of each page fills in or leaves out. A note must not add to the reader's rights, which the page has to give. */
import { Resolver } from "node:dns/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import type { Note, Reader, Reading } from "./reader.js";

/** These pages cannot run on a given cluster of `setup`. */
export const otherPages: readonly string[] = [
  // They install or bundle programs.
  "start/install.md",
  "develop/runtimes.md",
  // They make a cluster by other means.
  "develop/testing.md",
  "migrate/live-migration.md",
  "operate/kubernetes.md",
  "operate/running.md",
  "operate/tls.md",
  "operate/authentication.md",
  // They run `setup` itself, or need a second site. See ../setup-pages.test.ts, ../standby-*.test.ts and test/packaging/long.
  "operate/systemd.md",
  "operate/compose.md",
  "recover/recovery.md",
  "recover/standby.md",
  "recover/failover.md",
];

const hasCluster = "the reader has a cluster, and its endpoints";

/** The command for a field of a key, such as its ModRevision. */
const fieldOf = (key: string, field: string): string =>
  `$(quorate get ${key} -w fields | awk '/"${field}"/ { print $3 }')`;

async function killLeader({ shell, cluster }: Reader): Promise<undefined> {
  const { host } = new URL((await shell.run("echo $leader")).stdout.text);
  await cluster.setup.members.get(host)!.kill();
}

async function startStopped({ cluster }: Reader): Promise<undefined> {
  await cluster.apply(cluster.setup.directory);
}

const tutorial: readonly Note[] = [
  { at: /^(?:mkdir|member\(\)|member 1|export|kill \$|rm|unset) ?/, skip: hasCluster },
  { at: "color --rev 2", replace: ["--rev 2", `--rev ${fieldOf("config/color", "CreateRevision")}`] },
  { at: "config/ --rev 3", replace: ["--rev 3", `--rev ${fieldOf("config/color", "ModRevision")}`] },
  { at: "quorate watch", keepsRunning: true },
  { at: "leader=", replace: ["substr($1, length($1)); exit", "$1"] },
  { at: "kill -9", instead: killLeader },
  { at: "member $leader", instead: startStopped },
  { at: "2379$leader", replace: ["127.0.0.1:2379$leader", "$leader"] },
];

const client: readonly Note[] = [
  { at: "async function main", prints: /^hello$/ },
  { at: "client.stm(async", before: "quorate put app/stock 1" },
  { at: "client.kv.pages", before: "quorate put app/jobs/1 one", prints: /^jobs\/1 3$/ },
  { at: "of client.watch(", keepsRunning: true, check: "quorate put app/config/a 1", prints: /^put \d+n/ },
  {
    at: "await client.live(",
    keepsRunning: true,
    check: "quorate put app/app/config/a 1",
    prints: /^a 1 1$/m,
  },
];

const connecting: Reading = {
  prelude: `import { readFileSync } from "node:fs";
    const [caPem, certPem, keyPem] = ["ca.crt", "client.crt", "client.key"].map((name) => readFileSync("cluster/apps/shop/" + name));
    const endpoints = process.env.ETCDCTL_ENDPOINTS.split(",");
    Object.assign(globalThis, { endpoints, caPem, certPem, keyPem, tls: { caPem, certPem, keyPem } });`,
  notes: [
    { at: "/etc/shop/", replace: ["/etc/shop/", "cluster/apps/shop/"] },
    { at: "{ caPem, certPem", replace: [/$/, 'await client.get("shop/greeting");'] },
    {
      at: "roleAdd",
      before: "password=$(cat cluster/root-password)",
      replace: ['"secret"', "process.env.password"],
    },
  ],
};

const mailQueue = 'new WorkQueue(client, "app/mails", { codec: JSON.parse })';
const recipes: Reading = {
  prelude: `import { WorkQueue } from "quorate/recipes";
    Object.assign(globalThis, { WorkQueue, mails: ${mailQueue}, sendMail() {} });`,
  notes: [
    { at: "export ETCDCTL_ENDPOINTS", skip: hasCluster },
    { at: "prices/tea", before: `cat ${join(repositoryRoot, "examples/service.ts")} > service.mts` },
    { at: "node service.mts", keepsRunning: true },
    { at: "PORT=8080", check: "quorate get shop/web/ --prefix", prints: /127\.0\.0\.1/ },
    { at: "watch shop/report", keepsRunning: true, prints: /^300 cents/m },
    { at: "= whileLeader(", keepsRunning: true, check: "quorate get app/tick", prints: /Z$/ },
    { at: "mails.work(", keepsRunning: true, check: "quorate get app/sent/ --prefix", prints: /ann@/ },
    {
      at: "await complete(async",
      replace: [
        /.*/s,
        'const own = new WorkQueue(client, "app/own"); await own.add("job"); own.work(async (_, { complete }) => { $& });',
      ],
      keepsRunning: true,
      check: "quorate get app/count",
      prints: /^1$/m,
    },
    // The lock would wait for the leader above.
    { at: "new Election(", replace: ["app/scheduler", "app/other"] },
  ],
};

/** As `dig +short`, at the first member. */
async function dig({ cluster, ports }: Reader, type: "A" | "SRV"): Promise<string> {
  const resolver = new Resolver();
  resolver.setServers([`${cluster.setup.hosts[0]!.split(":")[0]}:${ports.get(5353)}`]);
  const name = "shop.skydns.local";
  const ask = async () =>
    type === "A"
      ? resolver.resolve4(name)
      : (await resolver.resolveSrv(name)).map(
          (one) => `${one.priority} ${one.weight} ${one.port} ${one.name}.`,
        );
  let answers: string[] = [];
  await expect.poll(async () => (answers = await ask())).not.toEqual([]);
  return answers.join("\n");
}

const webServer = `node -e 'http.createServer((_, response) => response.end()).listen(8080, "127.0.0.1")'`;
const discovery: Reading = {
  prelude: "globalThis.database = { ping() {} };",
  notes: [
    { at: /^quorate (?:dev|server) .*&/, skip: hasCluster },
    { at: "python3", replace: [/.*/, webServer], keepsRunning: true },
    { at: "--check-http http", keepsRunning: true, prints: /^shop is at /m },
    { at: "shop 127.0.0.1:8080 &", skip: "the service is still registered" },
    { at: "service resolve shop", prints: /127\.0\.0\.1:/ },
    { at: "service watch shop", keepsRunning: true, prints: /127\.0\.0\.1:/ },
    { at: "quorate service list", prints: /shop/ },
    { at: /^quorate role grant-permission .*/, replace: [/.*/, "(source cluster/admin.env && $&)"] },
    { at: "+short shop", instead: (reader) => dig(reader, "A") },
    { at: "+short SRV", instead: (reader) => dig(reader, "SRV") },
    { at: "services.register", keepsRunning: true, prints: /10\.0\.0\.7:/ },
  ],
};

/** Zincati has the folder's URL and CA, and nothing else. */
const zincati = `base=$(awk -F '"' '/^base_url/ { print $2 }' cluster/zincati/55-fleet-lock.toml)
  for call in steady-state pre-reboot; do
    curl -fsS --cacert cluster/zincati/ca.crt -H 'fleet-lock-protocol: true' -d '{"client_params":{"id":"web2","group":"default"}}' "\${base}v1/$call"
  done`;
/** The host of a test may have no /etc/machine-id, so its machine gets a name. */
const reboots: readonly Note[] = [
  {
    at: /^quorate service register web /,
    replace: [/--check-http \S+/, "--check 'exit 0' --machine web1"],
    keepsRunning: true,
    prints: /^web is at /m,
  },
  { at: /^quorate reboot unlock +#/, replace: ["unlock", "unlock --when-healthy web1"] },
  {
    at: "reboot lock --wait &&",
    replace: ["--wait && systemctl reboot", "--wait web1"],
    prints: /web1 may reboot/,
  },
  { at: /^quorate reboot status +#/, prints: /web1/ },
  { at: /^quorate reboot unlock web1/, prints: /freed the slot/ },
  {
    at: /^cluster\/zincati$/,
    instead: async ({ shell }) => {
      await shell.run(zincati);
      expect((await shell.run("quorate reboot status")).stdout.text).toContain("web2");
    },
  },
  { at: /^quorate setup fleetlock --(?:new|drop)/, prints: /^Wrote/ },
];

const undo: readonly Note[] = [
  {
    at: "--prefix shop/ --deleted",
    before: "quorate put shop/config 1; quorate del shop/c --prefix",
    prints: /deleted shop\/config/,
  },
  {
    at: /^quorate undo 1042/,
    before: "deleted=$(quorate history --prefix shop/ --deleted | awk 'NR == 2 { print $1 }')",
    replace: ["1042", "$deleted"],
    prints: /^1 created/m,
  },
  { at: /^quorate history (?:shop|--prefix shop\/$|--since|--deleted|1042)/, prints: /shop\// },
  { at: /^quorate history 1042/, replace: ["1042", "$deleted"] },
  { at: "undelete KEY", before: "quorate del shop/config", replace: ["KEY", "shop/config"] },
  {
    at: "--to-time",
    before: `quorate put app/a 1; revision=${fieldOf("app/a", "ModRevision")}; quorate del app/a
      until quorate export app/ --from s3://backups/quorate --backup-identity-file backup-key.txt --rev $revision; do sleep 1; done`,
    replace: [/--to-time \S+/, "--to-revision $revision"],
  },
  { at: /^quorate import app\.jsonl\n/, prints: /^1 created/m },
  { at: /^kubectl .*import/, skip: "it is for the Helm chart" },
];

export const readings: Readonly<Record<string, Reading>> = {
  "start/tutorial.md": { notes: tutorial, isExact: true },
  "concepts/leases.md": {
    notes: [
      { at: "lease grant", replace: [/.*/, "read -r _ lease _ <<< $($&)"] },
      { at: "694d7a3c51e0b204", replace: ["694d7a3c51e0b204", "$lease"] },
      { at: "keep-alive", keepsRunning: true, prints: /keepalived with TTL\(60\)/ },
    ],
  },
  "concepts/watches.md": {
    notes: [
      { at: "--rev 3", replace: ["--rev 3", `--rev ${fieldOf("config/a", "Revision")}`] },
      { at: "quorate watch", keepsRunning: true, check: "quorate put config/a new", prints: /^new$/m },
    ],
  },
  "develop/client.md": { notes: client },
  "develop/connecting.md": connecting,
  "develop/from-etcd3.md": {
    prelude:
      'import { createRequire } from "node:module"; globalThis.require = createRequire(import.meta.url);',
  },
  "develop/recipes.md": recipes,
  "develop/service-discovery.md": discovery,
  "operate/export.md": {
    notes: [
      { at: "--output app.jsonl", before: "quorate put app/a 1" },
      { at: "--dest-prefix", prints: /^1 created/m },
      { at: "--delete --dry-run", before: "quorate put app/b 2" },
      { at: /--delete\n/, prints: /1 deleted/ },
    ],
  },
  "operate/members.md": {
    notes: [
      { at: /^quorate member (?:replace|scale) /, skip: "the page sends the reader to `setup`" },
      { at: "quorate member repair", check: "quorate why || true", prints: /Nothing is wrong/ },
    ],
  },
  "operate/monitoring.md": { notes: [{ at: "go tool pprof", skip: "`setup` serves no profiles" }] },
  "operate/proxies.md": {
    notes: [
      { at: /^quorate server .*--endpoints=10\./, skip: "it is for members without TLS" },
      {
        at: "--cert proxy.crt",
        keepsRunning: true,
        check: `ETCDCTL_ENDPOINTS=127.0.0.1:23790 quorate --user root:$(cat cluster/root-password) put a 1 || true`,
        prints: /^OK$/,
      },
    ],
  },
  "operate/reboots.md": { notes: reboots },
  "operate/space.md": { notes: [{ at: "--keep 10m", replace: ["10m", "0s"] }] },
  "operate/tenants.md": {
    notes: [
      { at: "--user root limit", replace: ["--user root ", ""] },
      { at: "limit set user alice", before: "quorate setup app alice" },
      { at: "audit.log app/config", before: "quorate put app/config 1" },
    ],
  },
  "operate/troubleshooting.md": { notes: [{ at: "apps/app/client.env", before: "quorate setup app app" }] },
  "recover/backup.md": {
    notes: [{ at: "age-keygen", skip: "`setup` has made the key" }, { at: "quorate backup list" }],
  },
  "recover/undo.md": { notes: undo },
};
