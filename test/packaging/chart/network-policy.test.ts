/** If this fails, each pod can pose as a member, or an upgrade of the chart opens or closes a port for somebody. */
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { dirname, join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { listenOnLoopback } from "../../support/network/ports.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";
import { helmTest, objectsOf } from "./render.js";

interface Rule {
  readonly ports: readonly {
    readonly port?: number;
    readonly endPort?: number;
    readonly protocol?: string;
  }[];
  readonly from?: readonly { readonly podSelector: { readonly matchLabels: { readonly app: string } } }[];
}

/** The label `app` of the pods that reach each TCP port, or "*" for all. */
async function reachOf(...flags: readonly string[]) {
  const rules: readonly Rule[] = (await objectsOf("NetworkPolicy", ...flags))[0].spec.ingress;
  const callers = (wanted: number): string => {
    const open = rules.filter(({ ports }) =>
      ports.some(
        ({ port = 1, endPort = port, protocol = "TCP" }) =>
          protocol === "TCP" && port <= wanted && wanted <= endPort,
      ),
    );
    if (open.some(({ from }) => from === undefined)) return "*";
    return open.flatMap(({ from }) => from!.map(({ podSelector }) => podSelector.matchLabels.app)).join();
  };
  return { client: callers(2379), peer: callers(2380), metrics: callers(2381), sidecar: callers(15008) };
}

const from = (name: string, app: string): string =>
  `--set=networkPolicy.${name}[0].podSelector.matchLabels.app=${app}`;

helmTest.each([
  [[], {}],
  [["--set=networkPolicy.enabled=true"], { sidecar: "" }],
  [
    [from("peersFrom", "etcd"), from("clientsFrom", "shop")],
    { peer: "quorate,etcd", client: "quorate,shop" },
  ],
])("only members reach the peer port, and all reach the others; %j changes %j", async (flags, changes) => {
  expect(await reachOf(...flags)).toEqual({
    client: "*",
    peer: "quorate",
    metrics: "*",
    sidecar: "*",
    ...changes,
  });
});

helmTest("networkPolicy.enabled=false adds no policy", async () => {
  expect(await objectsOf("NetworkPolicy", "--set=networkPolicy.enabled=false")).toEqual([]);
});

const kinds = {
  v1: ["ConfigMap", "Service"],
  "apps/v1": ["StatefulSet"],
  "policy/v1": ["PodDisruptionBudget"],
  "networking.k8s.io/v1": ["NetworkPolicy"],
};
const groups = Object.keys(kinds).slice(1);
/** The answers, by path, from which Helm learns the kinds of the chart. */
const discovery = {
  "/version": { major: "1", minor: "34", gitVersion: "v1.34.0" },
  "/api": { versions: ["v1"] },
  "/apis": {
    groups: groups.map((groupVersion) => ({
      name: dirname(groupVersion),
      versions: [{ groupVersion, version: "v1" }],
    })),
  },
  ...Object.fromEntries(
    Object.entries(kinds).map(([groupVersion, names]) => [
      groupVersion === "v1" ? "/api/v1" : `/apis/${groupVersion}`,
      {
        groupVersion,
        resources: names.map((kind) => ({ name: kind.toLowerCase(), kind, namespaced: true })),
      },
    ]),
  ),
};

/** Starts an API server that has only these policies. Returns the flags with which Helm asks it. */
async function namespaceWith(items: readonly object[]): Promise<readonly string[]> {
  const apiVersion = "networking.k8s.io/v1";
  const answers: Readonly<Record<string, object>> = {
    ...discovery,
    [`/apis/${apiVersion}/namespaces/shop/networkpolicy`]: { apiVersion, kind: "NetworkPolicyList", items },
  };
  const server = createServer(({ url = "" }, response) => {
    const answer = answers[url.split("?")[0]!];
    response.writeHead(answer === undefined ? 404 : 200, { "content-type": "application/json" });
    response.end(JSON.stringify(answer));
  });
  const port = await listenOnLoopback(server);
  onTestFinished(() => void server.close());
  const directory = await tempPathForTest("kubeconfig");
  const config = {
    clusters: [{ name: "test", cluster: { server: `http://127.0.0.1:${port}` } }],
    contexts: [{ name: "test", context: { cluster: "test" } }],
    "current-context": "test",
  };
  const file = join(directory, "config");
  writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
  return [`--kubeconfig=${file}`, "--dry-run=server", "--disable-openapi-validation"];
}

const policy = (podSelector: object, type = "Ingress") => ({
  metadata: { name: "other" },
  spec: { podSelector, policyTypes: [type] },
});
const where = (key: string, operator: string, ...values: readonly string[]) => ({ key, operator, values });
const denyAll = policy({});
const own = {
  ...denyAll,
  metadata: { name: "quorate", annotations: { "meta.helm.sh/release-name": "quorate" } },
};
const selecting = policy({
  matchLabels: { app: "quorate" },
  matchExpressions: [where("app", "In", "quorate"), where("app", "Exists"), where("tier", "NotIn", "web")],
});
const unrelated = [
  policy({}, "Egress"),
  policy({ matchLabels: { app: "web" } }),
  policy({ matchExpressions: [where("app", "NotIn", "quorate")] }),
  policy({ matchExpressions: [where("tier", "Exists")] }),
];

helmTest.each([
  ["a default deny", 0, [denyAll]],
  ["a policy that selects the members", 0, [selecting]],
  ["policies that leave the members open", 1, unrelated],
  ["a default deny that came after its own", 1, [denyAll, own]],
])("beside %s, a release has %i policies", async (_name, count, items) => {
  expect(await objectsOf("NetworkPolicy", ...(await namespaceWith(items)))).toHaveLength(count);
});
