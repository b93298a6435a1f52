/** The dashboard in a real browser, served by an embedded member. */
import { type Browser, chromium, type Page } from "playwright-core";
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
  visit(url: string): Promise<Page>;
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
  const newPage = async (viewport?: Viewport): Promise<Page> => {
    const page = await browser.newPage(viewport && { viewport });
    page.setDefaultTimeout(patienceMs);
    return page;
  };
  return {
    get server() {
      return server;
    },
    async open(panel, viewport = desktop) {
      const page = await newPage(viewport);
      page.on("pageerror", (error) => failures.push(error));
      await page.goto(`${server.endpoint}/dashboard/#${panel}`);
      return page;
    },
    async visit(url) {
      const page = await newPage();
      await page.goto(url);
      return page;
    },
  };
}
