/** The dashboard in a real browser, served by an embedded member. */
import { type Browser, type BrowserContextOptions, chromium, type Page } from "playwright-core";
import { afterAll, afterEach, beforeAll } from "vitest";
import type { ServerFlags } from "../../src/embedded/testing.js";
import { startServer, type TestServer } from "../../src/embedded/testing.js";
import { patienceMs } from "../support/patience.js";
import { findProgram } from "../support/processes/server-binary.js";

export const phone = { width: 400, height: 800 };
export const desktop = { width: 1_400, height: 900 };

async function startBrowser(): Promise<Browser> {
  const executablePath = findProgram("chromium");
  if (executablePath === undefined) throw new Error("chromium is not in PATH");
  return chromium.launch({ executablePath, args: ["--no-sandbox"], timeout: patienceMs });
}

interface Viewport {
  readonly width: number;
  readonly height: number;
}

export interface Dashboard {
  readonly server: TestServer;
  /** A new page that shows the panel with this id, until the test ends. Errors of its script fail the test file. */
  open(panel: string, viewport?: Viewport): Promise<Page>;
  /** The same browser without any stored data, at the URL of another server. */
  visit(url: string, options?: BrowserContextOptions): Promise<Page>;
}

/** One server and one browser for a test file. */
export function useDashboard(flags: ServerFlags = { enableDashboard: true }): Dashboard {
  let server: TestServer;
  let browser: Browser;
  const failures: Error[] = [];
  beforeAll(async () => {
    [server, browser] = await Promise.all([startServer(flags), startBrowser()]);
  });
  // Open pages ask the server every second, and draw.
  afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));
  afterAll(async () => {
    await browser?.close();
    await server?.stop();
    if (failures.length > 0) throw failures[0]!;
  });
  const visit = async (url: string, options?: BrowserContextOptions): Promise<Page> => {
    const page = await (await browser.newContext(options)).newPage();
    page.setDefaultTimeout(patienceMs);
    page.on("pageerror", (error) => failures.push(error));
    await page.goto(url);
    return page;
  };
  return {
    get server() {
      return server;
    },
    open: (panel, viewport = desktop) => visit(`${server.endpoint}/dashboard/#${panel}`, { viewport }),
    visit,
  };
}

/** root may do everything, and ann reads what is public. Their passwords are "root's" and "ann's". */
export async function startWithUsers(flags: ServerFlags = {}): Promise<TestServer> {
  const server = await startServer({ enableDashboard: true, bcryptCost: 4, ...flags });
  const client = server.client();
  await client.kv.put("public/a", "1");
  await client.auth.roleAdd("root");
  await client.auth.roleAdd("reader");
  await client.auth.roleGrantPermission("reader", "read", "public/", { prefix: true });
  for (const [name, role] of [
    ["root", "root"],
    ["ann", "reader"],
  ] as const) {
    await client.auth.userAdd(name, { password: `${name}'s` });
    await client.auth.userGrantRole(name, role);
  }
  await client.auth.enable();
  return server;
}

export async function logIn(page: Page, user: string, password = `${user}'s`): Promise<void> {
  await page.getByRole("textbox", { name: "User" }).fill(user);
  await page.getByLabel("Password").fill(password);
  await page.getByRole("button", { name: "Log in" }).click();
}
