/** If these fail, the dashboard shows a part as the whole, or changes bytes that nobody has touched. */
import { expect, test } from "vitest";
import { useDashboard } from "./browser.js";

const dashboard = useDashboard();
const times = <Result>(count: number, make: (at: number) => Promise<Result>) =>
  Promise.all(Array.from({ length: count }, (_, at) => make(at)));

test("a lock among many leases is not denied, and is found on request", async () => {
  const client = dashboard.server.client();
  await times(1_000, () => client.leases.grant(3_600));
  const { ID } = await client.leases.grant(7_200);
  await client.kv.put(`the-lock/${ID.toString(16)}`, "", { lease: ID });
  const page = await dashboard.open("locks");
  await page.getByText("only 1,000 of 1,001 leases were searched").waitFor();
  expect(await page.innerText("main")).not.toContain("Nobody holds");
  await page.getByRole("button", { name: "Search all" }).click();
  await page.getByRole("cell", { name: "the-lock" }).waitFor();
});

test("root is found among many users", async () => {
  const { auth } = dashboard.server.client();
  await times(250, (at) => auth.userAdd(`app${at}`, { noPassword: true }));
  await auth.userAdd("root", { noPassword: true });
  await auth.userGrantRole("root", "root");
  const page = await dashboard.open("users");
  await page.getByText("app249", { exact: true }).waitFor();
  expect(await page.innerText("main")).not.toContain("first add the user root");
});

test("an edit keeps the byte-order mark and the line ends", async () => {
  const { kv } = dashboard.server.client();
  await kv.put("windows", "\ufeffa\r\nb\r\n");
  const page = await dashboard.open("keys");
  await page.getByRole("button", { name: "windows" }).click();
  const field = page.getByRole("textbox", { name: "Value", exact: true });
  await field.press("Control+End");
  await field.pressSequentially("c\n");
  await page.getByRole("button", { name: "Review changes" }).click();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Version 2").waitFor();
  expect(Buffer.from((await kv.get("windows")).kvs[0]!.value).toString()).toBe("\ufeffa\r\nb\r\nc\r\n");
});
