import { execFile, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, test } from "vitest";
import { type RunOptions, run } from "../support/fakes/fake-host.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { tempPathForSuite } from "../support/vitest/fixtures.js";

async function words(argv: readonly string[], options?: RunOptions): Promise<string[]> {
  const { out } = await run(["__completeNoDesc", ...argv], options);
  return out.toString().trimEnd().split("\n");
}

describe("the words for a command line", () => {
  test("are commands with their summaries, as cobra prints them", async () => {
    const { exitCode, out } = await run(["__complete", "mem"]);
    expect([exitCode, out.toString()]).toEqual([
      0,
      "member\tLists and changes the members of the cluster\n:4\n",
    ]);
  });

  test("are those of the program and the command before the cursor", async () => {
    expect(await words(["--endpoints", "a:1", "lease", ""])).toEqual([
      ...["grant", "keep-alive", "list", "revoke", "timetolive"],
      ":4",
    ]);
    expect(await words(["help", "lease", "g"])).toEqual(["grant", ":4"]);
    expect(await words(["snapshot", ""], { program: "etcdutl" })).toEqual(["restore", "status", ":4"]);
    expect(await words(["completion", ""])).toEqual(["bash", "fish", "powershell", "zsh", ":4"]);
  });

  test("are flags, and the values of a flag", async () => {
    expect(await words(["get", "key", "--max"])).toEqual([
      ...["--max-create-rev", "--max-mod-rev", "--max-recv-bytes", "--max-request-bytes"],
      ":4",
    ]);
    expect(await words(["get", "-w", "j"])).toEqual(["json", ":4"]);
    expect(await words(["get", "--order=D"])).toEqual(["DESCEND", ":4"]);
    expect(await words(["get", "--prefix", "--order", ""])).toEqual(["ASCEND", "DESCEND", ":4"]);
  });

  test("are files where the program knows no words", async () => {
    for (const argv of [
      ["get", ""],
      ["--cacert", ""],
      ["snapshot", "save", "a"],
      ["lock", "a", "--", "-"],
    ]) {
      expect(await words(argv)).toEqual([":0"]);
    }
  });
});

test("a shell that has no script is refused", async () => {
  expect(await run(["completion", "tcsh"])).toMatchObject({
    exitCode: 1,
    error: 'Error: invalid argument "tcsh" for "etcdctl completion": use bash, zsh, fish, powershell\n',
  });
  expect((await run(["completion"])).exitCode).toBe(1);
});

describe("in a real shell", () => {
  const folder = tempPathForSuite("completion");
  writeFileSync(join(folder, "saved.db"), "");
  const env = {
    ...process.env,
    HOME: folder,
    PATH: [join(repositoryRoot, "bin"), process.env.PATH].join(delimiter),
  };
  const isThere = (shell: string): boolean => spawnSync(shell, ["-c", "exit"]).status === 0;
  const ask = async (shell: string, script: string): Promise<string> =>
    (await promisify(execFile)(shell, ["-c", script], { env, cwd: folder, timeout: 50_000 })).stdout;

  test("bash completes with the sourced script, also after = and :", async () => {
    const out = await ask(
      "bash",
      `source <(etcdctl completion bash)
       complete -p etcdctl
       ask() {
         COMP_LINE=$1 COMP_POINT=\${#1} COMP_WORDS=("\${@:2}") COMP_CWORD=$(($# - 2))
         __start_etcdctl
         echo "\${COMPREPLY[@]}"
       }
       ask "etcdctl mem" etcdctl mem
       ask "etcdctl  member " etcdctl member ""
       ask "etcdctl get --write-out=j" etcdctl get --write-out = j
       ask "etcdctl --endpoints=http://a:1 endp" etcdctl --endpoints = http : //a : 1 endp`,
    );
    expect(out.split("\n")).toEqual([
      "complete -o default -F __start_etcdctl etcdctl",
      "member",
      "add force list promote remove repair replace scale update",
      "json",
      "endpoint",
      "",
    ]);
  });

  test.skipIf(!isThere("fish"))("fish completes commands, values and files", async () => {
    const lines = ["etcdctl mem", "etcdctl get --order=D", "etcdctl snapshot save sa"];
    const asked = lines.map((line) => `complete -C "${line}"`).join("\n");
    expect(await ask("fish", `etcdctl completion fish | source\n${asked}`)).toBe(
      "member\tLists and changes the members of the cluster\n--order=DESCEND\nsaved.db\n",
    );
  });

  test.skipIf(!isThere("zsh"))("zsh completes what is typed at its prompt", async () => {
    // `zpty -r` reads until the pattern has come. The key ^X prints the line as it is after the completions.
    const out = await ask(
      "zsh",
      `zmodload zsh/zpty
       zpty shell zsh -f -i
       zpty -w shell 'autoload -U compinit; compinit -u -D; source <(etcdctl completion zsh)'
       zpty -w shell 'show() { echo "[$BUFFER]" }; zle -N show; bindkey ^X show'
       zpty -w shell 'zle-line-init() { echo read"y" }; zle -N zle-line-init'
       zpty -r shell out '*ready*'
       zpty -w -n shell $'etcdctl mem\\tli\\t--wr\\t\\x18'
       zpty -r shell out '*\\[etc*\\]*'
       zpty -d shell
       echo "$out"`,
    );
    expect(out).toContain("[etcdctl member list --write-out ]");
  });
});
