import { describe, expect, test } from "vitest";
import {
  busyText,
  localMembers,
  memberArguments,
  memberLine,
  readyText,
} from "../../src/cli/local-cluster/local-members.js";
import { typedProgram } from "../../src/cli/local-cluster/programs.js";
import { extensions } from "../../src/server/extensions.js";
import { FlagTable } from "../../src/server/flags/flag-table.js";
import { readArguments } from "../../src/server/flags/load-config.js";
import { MemberSettings } from "../../src/server/flags/member-settings.js";
import { run } from "../support/fakes/fake-host.js";

describe("the local cluster", () => {
  const members = localMembers("/data");

  test("has three members that know each other and share no port or directory", () => {
    expect(members).toHaveLength(3);
    const distinct = new Set(
      members.flatMap(({ name, clientUrl, peerUrl, dataDir, logFile }) => [
        name,
        clientUrl,
        peerUrl,
        dataDir,
        logFile,
      ]),
    );
    expect(distinct.size).toBe(15);
    for (const member of members) {
      const values = new MemberSettings(new FlagTable(extensions));
      expect(readArguments(memberArguments(member, members), values)).toBe("run");
      expect(values.text("initial-cluster")).toBe(
        "m1=http://127.0.0.1:2380,m2=http://127.0.0.1:22380,m3=http://127.0.0.1:32380",
      );
    }
  });

  test("uses six other ports in a row, with other data, if 2379 is in use", () => {
    const others = localMembers("/data", 4001);
    expect(others.flatMap(({ ports }) => ports)).toEqual([4001, 4002, 4003, 4004, 4005, 4006]);
    expect(others.map(({ dataDir }) => dataDir)).not.toContain(members[0]!.dataDir);
  });

  test.each([
    ["--port=0", "from 1 to 65530"],
    ["--port=65531", "from 1 to 65530"],
    ["--port=", "invalid argument"],
    ["4001", "no arguments"],
    ["--name=x", "unknown flag"],
  ])("refuses %s", async (arg, reason) => {
    expect((await run(["dev", arg], { program: "quorate" })).error).toContain(reason);
  });

  test("names the program by its path, unless that of the next terminal has it", () => {
    expect(typedProgram("/nowhere")).toBe("bin/quorate");
    expect(typedProgram(`/nowhere:${process.cwd()}/bin`)).toBe("quorate");
  });

  test("prefixes log lines with the member's name and prints the endpoints to copy", () => {
    expect(memberLine(members[1]!, "hello")).toBe("m2 | hello\n");
    expect(readyText(members, "my tools/quorate")).toContain(
      "'my tools/quorate' --endpoints=127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379 put",
    );
    expect(busyText(2379, "quorate")).toContain("127.0.0.1:2379");
  });
});
