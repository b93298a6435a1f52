/**
 * Types "Set it up" of docs/operate/systemd.md and docs/operate/compose.md, and "Restore a prefix" of docs/recover/undo.md, without packages,
 * SSH, systemd or Docker.
 * test/packaging/long/production.check.ts and days.check.ts beside it type the whole pages with them.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { commandsOf } from "../support/manual/page-commands.js";
import { MemoryBucket } from "../support/network/memory-bucket.js";
import { freePortRow } from "../support/network/ports.js";
import { patienceMs } from "../support/patience.js";
import { runToEnd } from "../support/processes/child-process.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { readVariables, startFromFolder } from "../support/processes/setup-cluster.js";
import { tempPathForTest } from "../support/vitest/fixtures.js";

function linesUpToFirstWrite(page: string): readonly string[] {
  const text = readFileSync(join(repositoryRoot, "docs/operate", page), "utf8");
  const lines = [...text.matchAll(/^```sh\n(.*?)\n```/gms)].flatMap(([, block]) => block!.split("\n"));
  const typed = lines.filter((line) => !line.startsWith("#"));
  return typed.slice(0, typed.findIndex((line) => line.includes("quorate put")) + 1);
}

/** A shell in an empty directory, with `functions` in place of programs. Returns the output of a script, which must succeed. */
async function openShell(functions: string) {
  const temp = await tempPathForTest("pages");
  const env = {
    PATH: `${repositoryRoot}/bin:${process.env.PATH}`,
    ETCDCTL_COMMAND_TIMEOUT: `${patienceMs}ms`,
    AWS_SESSION_TOKEN: "",
    AWS_ENDPOINT_URL_S3: "",
  };
  const type = async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await runToEnd("bash", ["-ec", `${functions}\n${script}`], {
      cwd: temp,
      env,
    });
    expect(code, script + stderr).toBe(0);
    return stdout;
  };
  return { type, directory: temp };
}

test.each([
  ["systemd.md", 6],
  ["compose.md", 10],
])("%s has at most %i lines up to the first write of an application", (page, linesMax) => {
  expect(linesUpToFirstWrite(page).length).toBeGreaterThan(0);
  expect(linesUpToFirstWrite(page).length).toBeLessThanOrEqual(linesMax);
});

test("the lines for systemd give an application its first write, and the admin a backup that restores a prefix", async () => {
  using bucket = await MemoryBucket.start();
  const port = await freePortRow(3);
  const { type, directory } = await openShell("dpkg() { :; }");
  // One member shows the same, in a third of the time.
  const [written, used] = linesUpToFirstWrite("systemd.md")
    .join("\n")
    .replace("cluster 10.0.0.1 10.0.0.2 10.0.0.3", `cluster 127.0.0.1:${port}`)
    .replace(/quorate setup apply .*/, `cp -r cluster/hosts/127.0.0.1_${port} .`)
    .replace("https://s3.example.com", bucket.env.AWS_ENDPOINT_URL_S3)
    .replace("s3://backups", bucket.url)
    .split(/^(?=quorate setup app)/m);
  await type(written!);
  const folder = join(directory, `127.0.0.1_${port}`);
  const member = startFromFolder(folder, join(directory, "data"), readVariables(join(folder, "bucket.env")));
  onTestFinished(async () => void (await member.kill()));
  expect(await type(used!.replace("setup app", `$& --command-timeout=${patienceMs}ms`))).toMatch(/\nOK$/);
  await expect.poll(() => [...bucket.objects.keys()].join()).toMatch(/\.db\.gz\.age/);
  const verify = `quorate backup verify ${bucket.url}/quorate --backup-identity-file backup-key.txt`;
  expect(await type(`mv cluster moved; cd moved; source admin.env; quorate user get app; ${verify}`)).toMatch(
    /Roles: app\nRESTORED TO/,
  );

  const asAdmin = (script: string) => type(`cd moved; source admin.env; ${script}`);
  const revision = /"Revision" : (\d+)/.exec(await asAdmin("quorate get app/greeting -w fields"))![1];
  const archived = `quorate export app/ --from ${bucket.url}/quorate --backup-identity-file backup-key.txt --rev ${revision}`;
  await expect.poll(() => asAdmin(`${archived} || true`), { interval: 2_000 }).toContain("hello");
  const [save, ...imports] = commandsOf("recover/undo.md", "Restore a prefix").map(({ text }) =>
    text.replace(/s3:\/\/\S+/, `${bucket.url}/quorate`).replace(/--to-time \S+/, `--to-revision ${revision}`),
  );
  for (const lines of [imports.slice(0, 2), imports.slice(2)]) {
    const recipe = ['kubectl() { shift 4; "$@"; }', save, ...lines].join("\n");
    const output = await asAdmin(`quorate del app/ --prefix; ${recipe}; quorate get app/greeting`);
    expect(output).toMatch(/create app\/greeting\n.*\n1 created.*\napp\/greeting\nhello/);
  }
});

test("the lines for Compose write a project, and run its service `setup`", async () => {
  const docker = `docker() {
    case $1 in
      load) echo "Loaded image: loaded" ;;
      run) while [ "$1" != loaded ]; do shift; done; shift; "$@" ;;
      compose) grep -q '^  setup:' compose.yaml && echo "$*" ;;
    esac
  }`;
  const { type } = await openShell(docker);
  const output = await type(linesUpToFirstWrite("compose.md").join("\n"));
  expect(output).toContain("docker compose run --rm setup app NAME");
  expect(output).toContain("compose run --rm setup app app");
});
