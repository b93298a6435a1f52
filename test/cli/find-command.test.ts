import { expect, test } from "vitest";
import { rootCommand } from "../../src/cli/commands/index.js";
import { matchEntry } from "../../src/cli/find-command.js";

test("the beginning of a name means a command if it is unique, or if it is unique in etcd", async () => {
  const commands = rootCommand("quorate").children!;
  expect(matchEntry(commands, "au")).toBeUndefined();
  expect(matchEntry(commands, "reb")?.name).toBe("reboot");
  const { children } = await matchEntry(commands, "member")!.load();
  const meant = ["re", "rep", "repa"].map((word) => matchEntry(children!, word)?.name);
  expect(meant).toEqual(["remove", undefined, "repair"]);
});
