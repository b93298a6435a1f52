/** If this fails, a certificate ends without a warning, or people learn to ignore the warning. */

import { EventEmitter } from "node:events";
import { expect, test } from "vitest";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { silentLogger } from "../../../src/base/logger.js";
import {
  expiredProblems,
  expiringProblems,
  firstRenewalNotes,
} from "../../../src/diagnosis/certificate-problems.js";
import type { CertificateFile } from "../../../src/server/tls/certificate-files.js";
import { CertificateInventory } from "../../../src/server/tls/certificate-inventory.js";
import { type Built, build, ext, type Plan, x509 } from "../../support/certificates/built-certificates.js";

type Days = NonNullable<Plan["days"]>;
const ca = (name: string, days: Days, more: Partial<Plan> = {}) =>
  build({ name, days, extensions: [ext.ca()], ...more });
const leaf = (issuer: Built, days: Days, name = "leaf") => build({ name, days, issuer });
const [root, old, next] = [ca("root", [-900, 3_000]), ca("old", [-3_000, 10]), ca("next", [-5, 3_000])];

function member(chain: readonly Built[], bundle: readonly Built[] = [root]) {
  const state = { chain, laterDays: 0 };
  const registry = new MetricRegistry();
  const inventory = new CertificateInventory({
    registry,
    logger: silentLogger,
    nowMs: () => Date.now() + state.laterDays * 86_400_000,
  });
  const files = (): CertificateFile[] => [
    { path: "tls.crt", kind: "chain", certificates: state.chain.map(x509) },
    { path: "ca.crt", kind: "bundle", certificates: bundle.map(x509) },
  ];
  inventory.add(async () => files().map((inUse) => ({ inUse, changedMs: 0, failure: undefined })));
  const views = async () => [{ name: "m1", certificates: await inventory.report({ withClients: true }) }];
  const problems = async () => {
    const all = await views();
    return [...expiredProblems(all), ...expiringProblems(all)].map(({ text }) =>
      text.replace(/ (of m1 )?expire.*/, ""),
    );
  };
  const connect = (certificate: Built) => {
    const socket = Object.assign(new EventEmitter(), { remoteAddress: "::ffff:10.0.0.5", destroyed: false });
    inventory.noteClient(socket, x509(certificate));
    return socket;
  };
  const metrics = () => inventory.refreshMetrics().then(() => registry.text("prometheus", /certificate/));
  return { state, views, problems, connect, metrics };
}

const good = leaf(root, [-1, 300]);
const own = "The certificate tls.crt";
const oldCa = "The CA CN=old in ca.crt";
const middle = ca("middle", [-1_000, 20], { issuer: root });
const hourly = ca("hourly", [-0.8, 0.2], { issuer: root });

test.each<[string, chain: Built[], bundle: Built[], problems: string[]]>([
  ["a year, with 31 days left", [leaf(root, [-334, 31])], [root], []],
  ["a year, with 29 days left", [leaf(root, [-336, 29])], [root], [own]],
  ["90 days, after two thirds", [leaf(root, [-61, 29])], [root], []],
  ["a day, after two thirds", [leaf(root, [-0.68, 0.32])], [root], []],
  ["a day, after a missed renewal", [leaf(root, [-0.8, 0.2])], [root], [own]],
  ["a CA with 80 days left", [good], [ca("root", [-3_000, 80])], ["The CA CN=root in ca.crt"]],
  ["an intermediate", [leaf(middle, [-1, 300]), middle], [root], ["The CA CN=middle in tls.crt"]],
  ["an intermediate beside its root", [good], [root, middle], ["The CA CN=middle in ca.crt"]],
  ["a short-lived intermediate that outlives its certificate", [leaf(hourly, [0, 0.04]), hourly], [root], []],
  ["an old CA beside its successor", [leaf(next, [-1, 300])], [old, next], []],
  ["an expired CA beside its successor", [leaf(next, [-1, 300])], [ca("old", [-900, -1]), next], []],
  ["an old CA that the member still needs", [leaf(old, [-1, 300])], [old, next], [oldCa]],
  ["the same, with a new key under its name", [leaf(old, [-1, 300])], [old, ca("old", [-1, 3_000])], [oldCa]],
  ["a CA that was renewed with its key", [leaf(old, [-1, 300]), old], [old, ca("old", [-1, 3_000], old)], []],
  ["a CA beside an older, unrelated one", [good], [root, ca("old", [-500, 10])], [oldCa]],
])("%s", async (_, chain, bundle, problems) => {
  expect(await member(chain, bundle).problems()).toEqual(problems);
});

test("an old CA counts while a connected client needs it, and only then has a due time", async () => {
  const { connect, problems, metrics } = member([good], [old, root]);
  connect(leaf(root, [-1, 300]));
  const socket = connect(leaf(old, [-1, 300], "app"));
  expect(await problems()).toEqual([oldCa]);
  expect(await metrics()).toMatch(/renewal_due.*CN=old/);
  socket.emit("close");
  expect(await problems()).toEqual([]);
  expect(await metrics()).toMatch(/expiration.*CN=old/);
  expect(await metrics()).not.toMatch(/renewal_due.*CN=old/);
});

test("a user is reported until it connects with a new certificate", async () => {
  const { connect, problems, state } = member([good]);
  connect(leaf(root, [-300, 65], "app"));
  expect(await problems()).toEqual([]);
  state.laterDays = 40;
  expect(await problems()).toEqual(["The certificate of the user app at 10.0.0.5"]);
  connect(leaf(root, [0, 365], "app"));
  expect(await problems()).toEqual([]);
});

test("a connection that outlives its short-lived certificate raises nothing, unless that came late", async () => {
  const { connect, problems, state } = member([good]);
  connect(leaf(root, [-0.5, 0.5], "punctual"));
  connect(leaf(root, [-0.9, 0.1], "late"));
  state.laterDays = 3;
  expect(await problems()).toEqual(["The certificate of the user late at 10.0.0.5"]);
});

test("a new certificate for a day has a note until its first renewal", async () => {
  const { views, state, problems } = member([leaf(root, [0, 1])]);
  expect(await problems()).toEqual([]);
  expect(firstRenewalNotes(await views())[0]?.text).toMatch(/tls.crt of m1 expires in 24 h/);
  state.chain = [leaf(root, [0, 1])];
  expect(firstRenewalNotes(await views())).toEqual([]);
});

test("members with the same file share a problem, and those that report nothing have none", async () => {
  const [view] = await member([leaf(root, [-365, -3.5])]).views();
  const problems = expiredProblems([view!, { name: "etcd" }, { ...view, name: "m2" }]);
  expect(problems.map(({ text }) => text)).toEqual([
    expect.stringMatching(/tls.crt of m1, m2 expired 3.5 days ago/),
  ]);
});
