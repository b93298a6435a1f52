/** If these fail, anybody logs in as a user whose password got lost on its way to the cluster. */
import { hashSync } from "bcrypt";
import { beforeAll, expect, test } from "vitest";
import { startServer } from "../../src/embedded/testing.js";
import { postJson } from "../support/clients/http-post.js";
import { run } from "../support/fakes/fake-host.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const server = forAllTests(() => startServer({ bcryptCost: 4 }), "stop");
beforeAll(async () => {
  await server.client().auth.userAdd("root", { password: "pw" });
});

test.each([
  ["user add bob:", ""],
  ["user add bob --interactive=false", ""],
  ["user add bob --interactive=false", " \n"],
  ["user passwd root --interactive=false", "\n"],
])("%s refuses the empty password, with the input %j", async (line, stdin) => {
  const outcome = await run([...line.split(" "), `--endpoints=${server.endpoint}`], { stdin });
  expect(outcome).toMatchObject({ exitCode: 128, error: expect.stringContaining("--no-password") });
  expect((await server.client().auth.userList()).users).toEqual(["root"]);
});

test("a user who is added with a hash has the password of that hash", async () => {
  const post = (path: string, body: object) => postJson(`${server.endpoint}/v3/auth/${path}`, body);
  await post("user/add", { name: "ann", hashedPassword: btoa(hashSync("secret", 4)) });
  await post("user/grant", { user: "root", role: "root" });
  await post("enable", {});
  expect((await post("authenticate", { name: "ann", password: "" })).status).toBe(400);
  expect((await post("authenticate", { name: "ann", password: "secret" })).status).toBe(200);
});
