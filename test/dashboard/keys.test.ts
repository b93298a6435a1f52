import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { startCluster } from "../../src/embedded/testing.js";
import { textAt } from "../embedded/text-at.js";
import { desktop, phone, useDashboard } from "./browser.js";

const dashboard = useDashboard();

/** A field of protobuf with a short text or message. */
const field = (number: number, ...content: readonly (string | Buffer)[]): Buffer => {
  const bytes = Buffer.concat(content.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from([number * 8 + 2, bytes.length]), bytes]);
};
/** As the API server of Kubernetes stores it. */
const storedPod = Buffer.concat([
  Buffer.from("k8s\0"),
  field(1, field(1, "v1"), field(2, "Pod")),
  field(
    2,
    field(
      1,
      field(1, "api-0"),
      field(3, "payments"),
      field(8, Buffer.from([8, 0x80, 0x8b, 0x8c, 0xca, 6])),
      field(11, field(1, "app"), field(2, "payments")),
    ),
    field(2, field(2, field(1, "server"), field(2, "payments:1.4")), field(3, "Always")),
    field(3, field(1, "Running"), field(5, "10.0.0.12")),
  ),
]);

test.each([phone, desktop])("the tree opens folder by folder at $width pixels", async (viewport) => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  for (const key of ["a/b/c", "a/d", "e"]) await client.kv.put(key, "1");
  const page = await dashboard.open("keys", viewport);
  await page.getByRole("button", { name: "a/" }).click();
  await page.getByRole("button", { name: "b/" }).click();
  await page.getByRole("button", { name: "c", exact: true }).click();
  await page.getByRole("heading", { name: "a/b/c" }).waitFor();
  expect(await page.locator(".entry .name").allTextContents()).toEqual(["a/", "b/", "c", "d", "e"]);
  const isPhone = viewport === phone;
  // On a phone the value takes the place of the tree.
  expect(await page.getByRole("searchbox").isVisible()).toBe(!isPhone);
  // A screen reader goes on where the value is.
  expect(await page.evaluate("document.activeElement.textContent")).toBe(isPhone ? "a/b/c" : "c");
  if (isPhone) await page.getByRole("button", { name: "All keys" }).click();
  await page.getByRole("button", { name: "d", exact: true }).click();
  await page.getByRole("heading", { name: "a/d" }).waitFor();
});

test("a key is found by the beginning, a part and the whole of its name, and the results show whole names", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  const keys = ["/registry/pods/payments/api-0", "/registry/pods/payments/api-1", "/registry/services/mail"];
  for (const key of keys) await client.kv.put(key, "1");
  const page = await dashboard.open("keys");
  const names = () => page.locator(".entry .name").allTextContents();
  await page.getByRole("searchbox").fill("/registry/pods/pay");
  await expect.poll(names).toEqual(["/registry/pods/payments/", "api-0", "api-1"]);
  await page.getByText("Contains", { exact: true }).click();
  await page.getByRole("searchbox").fill("API-");
  await expect.poll(names).toEqual(keys.slice(0, 2));
  await page.getByText("Exactly", { exact: true }).click();
  await page.getByText("There is no key with this name").waitFor();
  await page.getByRole("searchbox").fill("/registry/services/mail");
  await page.getByRole("button", { name: "/registry/services/mail" }).click();
  await page.getByRole("heading", { name: "/registry/services/mail" }).waitFor();
});

test("folders have counts and sizes, and the largest or the last changed come first", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  for (const key of ["a/1", "a/2", "b/1", "b/2", "c"])
    await client.kv.put(key, key === "b/1" ? "b".repeat(2_048) : "1");
  await client.kv.put("a/1", "2");
  const page = await dashboard.open("keys");
  const first = () => page.locator(".tree > li").first().innerText();
  await expect.poll(first).toMatch(/^a\/\s+2\s+8 B$/);
  await page.getByText("Size", { exact: true }).click();
  await expect.poll(first).toMatch(/^b\/\s+2\s+2.1 kB$/);
  await page.getByText("Last change", { exact: true }).click();
  await expect.poll(first).toMatch(/^a\/\s+2\s+revision \d+$/);
});

test.each([
  ["a/b/c d%20#", "c d%20#"],
  [Buffer.from([0x2f, 0xff, 0x00]), "\\xff\\x00"],
])("each key has an address that opens it, whatever its name is: %s", async (key, shown) => {
  await dashboard.server.reset();
  await dashboard.server.client().kv.put(key, "found");
  const page = await dashboard.open("keys");
  await page.getByRole("button", { name: shown, exact: true }).click();
  await page.getByRole("heading", { name: shown }).waitFor();
  const sent = await dashboard.open(new URL(page.url()).hash.slice(1));
  await sent.locator(".entry[aria-current=true]").waitFor();
  expect(await sent.getByRole("textbox", { name: "Value", exact: true }).inputValue()).toBe("found");
});

test("arrow keys go through the tree", async () => {
  await dashboard.server.reset();
  for (const key of ["a/1", "a/2", "b"]) await dashboard.server.client().kv.put(key, key);
  const page = await dashboard.open("keys");
  await page.getByRole("button", { name: "a/" }).waitFor();
  await page.keyboard.press("/");
  for (const key of ["ArrowDown", "ArrowRight"]) await page.keyboard.press(key);
  await page.getByRole("button", { name: "2", exact: true }).waitFor();
  for (const key of ["ArrowDown", "ArrowDown", "Enter"]) await page.keyboard.press(key);
  await page.getByRole("heading", { name: "a/2" }).waitFor();
  for (const key of ["ArrowLeft", "ArrowLeft"]) await page.keyboard.press(key);
  await page.getByRole("button", { name: "2", exact: true }).waitFor({ state: "detached" });
});

test("an edited value and a new key stay while other keys and pages are looked at, and the browser asks before it closes the page", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  for (const key of ["a", "b"]) await client.kv.put(key, "old");
  const page = await dashboard.open("keys");
  const value = page.getByRole("textbox", { name: "Value", exact: true });
  await page.getByRole("button", { name: "a", exact: true }).click();
  await value.fill("mine");
  await page.getByRole("button", { name: "b", exact: true }).click();
  await page.getByRole("heading", { name: "b", exact: true }).waitFor();
  expect(await value.inputValue()).toBe("old");
  await page.getByRole("button", { name: "New key…" }).click();
  await page.getByRole("textbox", { name: "New value" }).fill("half typed");
  await page.getByRole("link", { name: "Watch" }).click();
  await page.getByRole("heading", { name: "Watch" }).waitFor();
  await page.getByRole("link", { name: "Keys" }).click();
  expect(await page.getByRole("textbox", { name: "New value" }).inputValue()).toBe("half typed");
  await page.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("status").filter({ hasText: "Not saved" }).getByRole("button", { name: "a" }).click();
  await expect.poll(() => value.inputValue()).toBe("mine");

  const questions: string[] = [];
  page.on("dialog", async (question) => {
    questions.push(question.type());
    await question.dismiss();
  });
  await page.evaluate("location.reload()");
  await expect.poll(() => questions).toEqual(["beforeunload"]);
  await page.getByRole("button", { name: "Review changes" }).click();
  await page.getByRole("button", { name: "Save" }).click();
  await expect.poll(() => textAt(client, "a")).toBe("mine");
  // Nothing is left to ask about.
  await page.getByText("Version 2").waitFor();
  await page.reload();
  expect(questions).toHaveLength(1);
});

test("an object of Kubernetes shows its kind, name, namespace, labels and fields", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  await client.kv.put("/registry/pods/payments/api-0", storedPod);
  await client.kv.put(
    "/registry/example.org/backups/daily",
    '{"apiVersion":"example.org/v1","kind":"Backup","metadata":{"name":"daily"}}',
  );
  const page = await dashboard.open("keys//registry/pods/payments/api-0");
  await page.getByText("Pod", { exact: true }).waitFor();
  await page.getByText("app=payments").waitFor();
  const fields = (await page.locator(".fields").first().innerText()).split(/\s+/).join(" ");
  expect(fields).toContain(
    "metadata name api-0 namespace payments creationTimestamp 2025-12-17T19:33:20Z labels app payments",
  );
  expect(fields).toContain("spec containers name server image payments:1.4 restartPolicy Always");
  expect(fields).toContain("status phase Running 5 10.0.0.12");
  await page.getByRole("button", { name: "example.org/backups/" }).click();
  await page.getByRole("button", { name: "daily" }).click();
  await page.getByText("Backup", { exact: true }).waitFor();
});

test("a value is changed after a look at the changes, and not over somebody else's", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  await client.kv.put("config", '{"size":1}');
  const page = await dashboard.open("keys");
  await page.getByRole("button", { name: "config" }).click();
  const value = page.getByRole("textbox", { name: "Value", exact: true });
  await value.fill('{"size":2}');
  await page.getByRole("button", { name: "Review changes" }).click();
  await page.getByText('+ {"size":2}').waitFor();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Version 2").waitFor();
  expect(await textAt(client, "config")).toBe('{"size":2}');

  await value.fill('{"size":3}');
  await client.kv.put("config", "theirs");
  await page.getByRole("button", { name: "Review changes" }).click();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Somebody else has changed this key").waitFor();
  expect(await textAt(client, "config")).toBe("theirs");
});

test("a change that comes while somebody writes is not overwritten", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  await client.kv.put("config", "first");
  const page = await dashboard.open("keys");
  await page.getByRole("button", { name: "config" }).click();
  const value = page.getByRole("textbox", { name: "Value", exact: true });
  await value.fill("mine");
  await client.kv.put("config", "theirs");
  await page.getByText("Version 2").waitFor();
  await page.getByRole("button", { name: "Review changes" }).click();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Somebody else has changed this key").waitFor();
  expect(await textAt(client, "config")).toBe("theirs");
  await page.getByRole("button", { name: "Discard" }).click();
  expect(await value.inputValue()).toBe("theirs");
  // The form in which the page shows the key does not fit its next value.
  await client.kv.put("config", Buffer.from([0xff]));
  await page.getByText("Version 3").waitFor();
  expect(await value.inputValue()).toBe("ff");
});

test("a page that stays open does not read a large value again and again", async () => {
  await dashboard.server.reset();
  await dashboard.server.client().kv.put("large", Buffer.alloc(1_000_000, "a"));
  const page = await dashboard.open("keys");
  let bytes = 0;
  page.on("response", async (response) => {
    bytes += (await response.body().catch(() => Buffer.alloc(0))).length;
  });
  await page.getByRole("button", { name: "large" }).click();
  await page.getByText("Version 1").waitFor();
  for (let look = 0; look < 2; look++) await page.waitForResponse(/kv\/range/);
  expect(bytes).toBeLessThan(2_000_000);
});

test("an old value is brought back, and a key is renamed, copied and deleted", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  await client.kv.put("a", "old");
  await client.kv.put("a", "new");
  const page = await dashboard.open("keys");
  await page.getByRole("button", { name: "a", exact: true }).click();
  await page.getByRole("button", { name: "History" }).click();
  await page.getByRole("button", { name: "Restore" }).click();
  await page.getByText("Version 3").waitFor();
  expect(await textAt(client, "a")).toBe("old");

  for (const [action, name] of [
    ["Rename", "b"],
    ["Copy", "c"],
  ] as const) {
    await page.getByRole("button", { name: `${action}…` }).click();
    await page.getByRole("textbox", { name: "New name" }).fill(name);
    await page.getByRole("button", { name: action, exact: true }).click();
    await page.getByRole("heading", { name, exact: true }).waitFor();
  }
  const question = page.getByRole("dialog", { name: "Delete c?" });
  await page.getByRole("textbox", { name: "Value", exact: true }).fill("unsaved");
  await page.getByRole("button", { name: "Delete…" }).click();
  await question.getByText("not saved is lost").waitFor();
  // The safe answer has the focus.
  await page.keyboard.press("Enter");
  await question.waitFor({ state: "detached" });
  expect(await textAt(client, "c")).toBe("old");
  await page.getByRole("button", { name: "Delete…" }).click();
  // A key that a program keeps writing can be deleted too.
  await client.kv.put("c", "old");
  await question.getByRole("button", { name: "Delete", exact: true }).click();
  // Until the page has read the keys again, the note about the value that is not saved names the key too.
  await page.locator(".entry[aria-label=c]").waitFor({ state: "detached" });
  const { kvs } = await client.kv.get("", { prefix: true });
  expect(kvs.map(({ key, value }) => `${key}=${value}`)).toEqual(["b=old"]);
  await page.goBack();
  await page.getByRole("button", { name: "Restore" }).click();
  await page.getByText("Version 1").waitFor();
  expect(await textAt(client, "c")).toBe("old");
});

test("a deleted key that had a lease is not brought back as a permanent one", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  const { id: lease } = await client.leases.grant(600);
  await client.kv.put("holder", "me", { lease });
  const page = await dashboard.open("keys");
  await page.getByRole("button", { name: "holder", exact: true }).click();
  await page.getByText("Version 1").waitFor();
  await client.leases.revoke(lease);
  await page.reload();
  await page.getByText("It had a lease").waitFor();
  expect(await page.getByRole("button", { name: "Restore" }).count()).toBe(0);
});

test("keys and values are shown as text, whatever they contain", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  const markup = "<img src=x onerror=alert(1)>";
  await client.kv.put(markup, `${markup}</textarea><script>alert(1)</script>`);
  await client.kv.put(Buffer.from([0xff, 0x00]), Buffer.from([0x00, 0xff]));
  await client.kv.put("=1+1", "=cmd()");
  const page = await dashboard.open("keys");
  page.on("dialog", (dialog) => {
    throw new Error(dialog.message());
  });
  await page.getByRole("button", { name: markup }).click();
  await page.getByRole("heading", { name: markup }).waitFor();
  expect(await page.locator("img, main script").count()).toBe(0);
  await page.getByRole("button", { name: "\\xff\\x00" }).click();
  expect(await page.getByRole("textbox", { name: "Value", exact: true }).inputValue()).toBe("00 ff");

  await page.getByText("Export and import").click();
  const downloading = page.waitForEvent("download");
  await page.getByRole("button", { name: "For a spreadsheet" }).click();
  const download = await downloading;
  expect(download.suggestedFilename()).toBe("keys.csv");
  expect(readFileSync(await download.path(), "utf8")).toContain(`"'=1+1","'=cmd()"`);
});

test("the page of changes goes on when its member has restarted", async () => {
  await using cluster = await startCluster({ members: 1, flags: { enableDashboard: true } });
  const [member] = cluster.members;
  const page = await dashboard.visit(`${member!.endpoint}/dashboard/#watch`);
  const seen = (key: string) => page.getByRole("cell", { name: key, exact: true });
  await expect
    .poll(async () => {
      await member!.client().kv.put("before", "1");
      return seen("before").count();
    })
    .toBeGreaterThan(0);
  await member!.stop();
  await page
    .getByRole("alert")
    .filter({ hasText: /^The member/ })
    .waitFor();
  await member!.start();
  await member!.client().kv.put("after", "1");
  await seen("after").waitFor();
  await expect.poll(() => page.getByRole("alert").count()).toBe(0);
});

test("changes appear as they happen", async () => {
  const client = dashboard.server.client();
  const page = await dashboard.open("watch");
  await page.getByText("Changes appear here").waitFor();
  await expect
    .poll(async () => {
      await client.kv.put("seen", "now");
      return page.getByRole("cell", { name: "seen" }).count();
    })
    .toBeGreaterThan(0);
});
