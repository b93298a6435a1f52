/** The dashboard of real processes. If these fail, the page stays green while its member is dead, or cannot repair the cluster. */
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { startCluster, startServer, type TestServer } from "../../src/embedded/testing.js";
import { enableRoot } from "../support/clients/enable-auth.js";
import { freePorts } from "../support/network/ports.js";
import { ProcessCluster } from "../support/processes/process-cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { logIn, useDashboard } from "./browser.js";

const dashboard = useDashboard();
const extraArgs = ["--enable-dashboard", "--bcrypt-cost=4"];

async function enableUsers(cluster: ProcessCluster): Promise<void> {
  await using client = cluster.connect();
  for (const name of ["root", "alice"]) await client.auth.userAdd(name, { password: `${name}'s` });
  await client.auth.userGrantRole("root", "root");
  await client.auth.enable();
  cluster.logInAs({ user: "root", password: "root's" });
}

/** Starts the member whose settings the page shows. */
async function startAsShown(page: Page, name: string): Promise<TestServer> {
  const text = (await page.getByText(`ETCD_NAME="${name}"`).textContent())!;
  const settings = Object.fromEntries(
    [...text.matchAll(/^ETCD_(\w+)="(.*)"$/gm)].map((found) => found.slice(1)),
  );
  return startServer({
    name,
    enableDashboard: true,
    listenPeerUrls: settings.INITIAL_ADVERTISE_PEER_URLS,
    initialAdvertisePeerUrls: settings.INITIAL_ADVERTISE_PEER_URLS,
    initialCluster: settings.INITIAL_CLUSTER,
    initialClusterState: settings.INITIAL_CLUSTER_STATE,
  });
}

test("the page names its frozen or killed member, continues through another, and replaces it", async () => {
  await using cluster = await ProcessCluster.start(requireOurBinary(), { count: 3, extraArgs });
  await cluster.makeLeader(0);
  await enableUsers(cluster);
  await using client = cluster.connectTo(1);
  const page = await dashboard.visit(`${cluster.urls[0]}/dashboard/`);
  await logIn(page, "root");
  await page.getByText("Nothing is wrong").waitFor();
  const notice = page.getByRole("alert").filter({ hasText: "m1, which served this page, does not answer" });
  const open = (title: string) => page.getByRole("navigation").getByRole("link", { name: title }).click();

  cluster.signal(0, "SIGSTOP");
  await notice.getByText(/continues through m[23]/).waitFor();
  expect(await page.innerText("main")).not.toContain("Nothing is wrong");
  expect(cluster.urls.slice(1).map((url) => `${url}/dashboard/`)).toContain(
    await notice.getByRole("link").getAttribute("href"),
  );
  await page.getByRole("row", { name: /^m1 .*no answer/ }).waitFor();
  await page.getByRole("cell", { name: "leader" }).waitFor();
  // A WebSocket and a stream reach the other member too.
  await open("Services");
  await page.getByText("No services").waitFor();
  await client.kv.put("/services/shop/10.0.0.7:80", "10.0.0.7:80");
  await page.getByRole("row", { name: /shop.*1 instance/ }).waitFor();
  await open("Operations");
  await page.getByRole("button", { name: "Download a backup" }).click();
  await page.getByText(/^Saved/).waitFor();

  await open("Overview");
  cluster.signal(0, "SIGCONT");
  await notice.waitFor({ state: "detached" });
  await page.getByText("Nothing is wrong").waitFor();

  await open("Members");
  const [learnerPort, successorPort] = await freePorts(2);
  await page.getByLabel("Name").fill("m4");
  await page.getByLabel("Promote it as soon as").uncheck();
  await page.getByLabel("Peer URL").fill(`http://127.0.0.1:${learnerPort}`);
  await page.getByLabel("Peer URL").press("Enter");
  await using _learner = await startAsShown(page, "m4");
  await page
    .getByRole("row", { name: /^m4 .*learner 0 entries/ })
    .getByRole("button", { name: "Promote…" })
    .click();
  await page.getByRole("dialog").waitFor();
  await page.keyboard.press("Enter");
  await page.getByRole("row", { name: /^m4 .*follower/ }).waitFor();

  await cluster.kill(0);
  await notice.waitFor();
  const dead = page.getByRole("row", { name: /^m1 .*no answer/ });
  await dead.getByRole("button", { name: "Replace…" }).click();
  await page.getByRole("dialog").getByLabel("Peer URL").fill(`http://127.0.0.1:${successorPort}`);
  await page.keyboard.press("Enter");
  await using _successor = await startAsShown(page, "m1-2");
  // The members reject the page of one that is removed.
  await notice.getByText("reaches no other member").waitFor();
  await notice.getByRole("link", { name: "m2" }).click();
  await logIn(page, "root");
  await page.getByText("Nothing is wrong").waitFor();
  const voters = (await client.cluster.memberList()).members.filter(({ isLearner }) => !isLearner);
  expect(voters.map(({ name }) => name).sort()).toEqual(["m1-2", "m2", "m3", "m4"]);
});

test("a client certificate logs in at all members, also while the serving one is frozen", async () => {
  const args = [...extraArgs, "--json-cert-auth"];
  await using cluster = await ProcessCluster.start(requireOurBinary(), {
    count: 3,
    tls: "mutual",
    extraArgs: args,
  });
  await enableUsers(cluster);
  const { cert: certPath, key: keyPath } = cluster.tls!.client;
  const page = await dashboard.visit(`${cluster.urls[0]}/dashboard/`, {
    ignoreHTTPSErrors: true,
    clientCertificates: cluster.urls.map((origin) => ({ origin, certPath, keyPath })),
  });
  await page.getByText("Fault tolerance: 1").waitFor();
  await page.getByRole("button", { name: "Switch from alice" }).click();
  await logIn(page, "root");
  await page.getByRole("button", { name: "Log out root" }).click();
  await page.getByRole("button", { name: "Use the certificate of alice" }).click();
  await page.getByText("Fault tolerance: 1").waitFor();

  cluster.signal(0, "SIGSTOP");
  await page.getByText(/continues through m[23]/).waitFor();
  await page.getByText("Fault tolerance: 0").waitFor();
  await cluster.kill(1);
  await page.getByText("What this page shows may be old").waitFor();
  await cluster.kill(2);
  await page.getByText("The page reaches no other member").waitFor();
  await page.getByText("These data are old").waitFor();
});

test("the page does not continue through another cluster that has got the address of a member", async () => {
  await using cluster = await startCluster({ members: 2, flags: { enableDashboard: true } });
  const [serving, gone] = cluster.members;
  const settings = async () => (await fetch(`${serving!.endpoint}/dashboard/settings`)).text();
  await expect.poll(settings).toContain(gone!.endpoint);
  const page = await dashboard.visit(`${serving!.endpoint}/dashboard/#keys`);
  await page.getByText("No keys", { exact: true }).waitFor();
  await gone!.kill();
  await using _stranger = await startServer({
    enableDashboard: true,
    cors: serving!.endpoint,
    listenClientUrls: gone!.endpoint,
    advertiseClientUrls: gone!.endpoint,
  });
  await serving!.kill();
  expect(await page.getByRole("alert").filter({ hasText: "served this page" }).innerText()).toContain(
    "reaches no other member",
  );
});

test("another cluster that has got the address of a member does not get the user's token", async () => {
  await using cluster = await startCluster({ members: 3, flags: { enableDashboard: true, bcryptCost: 4 } });
  const [serving, , gone] = cluster.members;
  await enableRoot(serving!.client().auth, "root's");
  await gone!.stop();
  await using _stranger = await startServer({ cors: serving!.endpoint, listenClientUrls: gone!.endpoint });
  const page = await dashboard.visit(`${serving!.endpoint}/dashboard/#members`);
  const tokens: (string | undefined)[] = [];
  page.context().on("request", (request) => {
    if (request.url() === `${gone!.endpoint}/v3/maintenance/status`)
      tokens.push(request.headers().authorization);
  });
  await logIn(page, "root");
  await expect.poll(() => tokens.length).toBeGreaterThan(1);
  expect(new Set(tokens)).toEqual(new Set([undefined]));
});

test("a member that lacks quorate's calls, as one of etcd does, gets the user's token", async () => {
  await using cluster = await startCluster({ members: 2, flags: { enableDashboard: true, bcryptCost: 4 } });
  const [serving, other] = cluster.members;
  await enableRoot(serving!.client().auth, "root's");
  const page = await dashboard.visit(`${serving!.endpoint}/dashboard/#members`);
  await page.context().route(`${other!.endpoint}/v3/standby/status`, (route) =>
    route.fulfill({
      status: 404,
      headers: {
        "access-control-allow-origin": serving!.endpoint,
        "access-control-allow-credentials": "true",
      },
      json: { code: 5, message: "Not Found" },
    }),
  );
  const asked = new Map<string, boolean>();
  page.context().on("request", (request) => asked.set(request.url(), "authorization" in request.headers()));
  await logIn(page, "root");
  await expect.poll(() => asked.get(`${other!.endpoint}/v3/maintenance/status`)).toBe(true);
  expect(asked.get(`${other!.endpoint}/v3/auth/status`)).toBe(false);
});

test("the tree of keys is marked as old while its member is cut off from the others", async () => {
  await using cluster = await startCluster({ members: 3, flags: { enableDashboard: true } });
  const alone = cluster.members.find(({ isLeader }) => !isLeader)!;
  const others = cluster.members.filter((member) => member !== alone);
  const page = await dashboard.visit(`${alone.endpoint}/dashboard/#keys`);
  await page.getByText("No keys", { exact: true }).waitFor();
  cluster.partition([alone], others);
  await cluster.leader!.client().kv.put("unseen", "1");
  const notice = page.getByText("What this page shows may be old");
  await notice.waitFor();
  cluster.heal();
  await page.getByRole("button", { name: "unseen" }).waitFor();
  await notice.waitFor({ state: "detached" });
});
