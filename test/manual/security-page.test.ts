/** Runs the commands of the pages on security, each of which continues the one before. If this fails, a reader cannot close the cluster. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { run } from "../support/fakes/fake-host.js";
import { freePorts } from "../support/network/ports.js";
import { TestProcess } from "../support/processes/child-process.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { makeTempDir } from "../support/temp-dir.js";

const page = ["tls", "authentication", "tenants"]
  .map((name) => readFileSync(join(repositoryRoot, `docs/operate/${name}.md`), "utf8"))
  .join("");

/** The blocks of shell commands on the page. The first makes certificates. */
const [makeCertificates, ...otherBlocks] = [...page.matchAll(/^```sh\n(.*?)^```/gms)].map(
  ([, block]) => block!,
);

/** The commands of the other blocks, each as its words. */
function commandsWith(replaced: (text: string) => string): readonly (readonly string[])[] {
  const lines = otherBlocks.flatMap((block) => replaced(block).replaceAll("\\\n", " ").trim().split("\n"));
  return lines.map((line) => line.split(/ +/));
}

test("each command of the page works, and the audit log then tells who did what", async () => {
  await using folder = await makeTempDir("security");
  execFileSync("sh", ["-ec", makeCertificates!], { cwd: folder.path, stdio: "ignore" });
  const [client, peer] = await freePorts(2);
  const [[program, ...flags] = [], ...commands] = commandsWith((text) =>
    text
      .replaceAll(":2379", `:${client}`)
      .replaceAll(":2380", `:${peer}`)
      .replaceAll(/\b(?:(?:peer-ca|ca|server|client)\.(?:crt|key)|audit\.log)\b/g, (name) =>
        join(folder.path, name),
      ),
  );
  const options = { cwd: folder.path };
  await using server = new TestProcess(join(repositoryRoot, "bin", program!), flags, options);
  const environment: Record<string, string> = {};
  // The input answers the questions for a password. Starting a process for each command would take much longer.
  const outputOf = async ([name, ...args]: readonly string[]): Promise<string> => {
    expect(name).toBe("quorate");
    const outcome = await run(args, { program: "quorate", environment, stdin: "password\npassword\n" });
    expect(outcome, args.join(" ")).toMatchObject({ exitCode: 0 });
    return String(outcome.out);
  };
  await server.stderr.waitFor("a ready member", (line) => line.includes("ready to serve client requests"));
  expect(server.stderr.text).not.toContain("the peer port admits clients");
  expect(commands.length).toBeGreaterThan(15);
  for (const [name, ...rest] of commands) {
    if (name === "export") for (const pair of rest) environment[pair.split("=")[0]!] = pair.split("=")[1]!;
    else expect(await outputOf([name!, ...rest]), rest.join(" ")).not.toBe("");
  }
  const whoChanged = ["quorate", "audit", "--audit-log", join(folder.path, "audit.log"), "app/config"];
  await expect.poll(() => outputOf(whoChanged)).toMatch(/\talice\t.*\tKV\/Put\tapp\/config\t/);
});
