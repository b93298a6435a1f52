import { expect, test } from "vitest";
import { rootCommand } from "../../src/cli/commands/index.js";
import { findCommand } from "../../src/cli/find-command.js";

test("the beginning of a name means a command if it is unique, or if it is unique in etcd", async () => {
  const meant = async (...words: string[]) => (await findCommand(rootCommand("quorate"), words)).entry?.name;
  expect(await meant("au")).toBeUndefined();
  expect(await meant("reb")).toBe("reboot");
  expect(await meant("member", "re")).toBe("remove");
  expect(await meant("member", "rep")).toBe("member");
  expect(await meant("member", "repa")).toBe("repair");
});
