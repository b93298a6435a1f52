/** The tests of the chart run in namespaces of their own: there is no route out, and no process, mount or interface outlives them. */
import { join } from "node:path";
import { repositoryRoot } from "../../support/server-binary.js";
import { condaTool } from "../../tools/conda.js";

/** The node's address at the bridge of the pods. DNS and the bucket listen there. */
export const nodeAddress = "10.244.0.1";
export const bridge = "pods";

const prepare = `
  ip link set lo up
  ip link add name ${bridge} type bridge
  ip link set ${bridge} address 02:00:00:00:00:01 up
  ip address add ${nodeAddress}/16 dev ${bridge}
  mkdir -p /run/netns
  mount -t tmpfs none /run/netns
  resolver=$(mktemp)
  printf 'nameserver ${nodeAddress}\\nsearch cluster.local\\n' >"$resolver"
  mount --bind "$resolver" /etc/resolv.conf
  rm "$resolver"
  # A proxy of the host is out of reach.
  export no_proxy='*' NO_PROXY='*'
  "$@"`;

/** The command that runs them, with the image and the chart in the folder `packages`. */
export async function isolatedTests(
  packages: string,
  vitestArgs: readonly string[],
): Promise<readonly [string, ...string[]]> {
  // Nothing can be fetched inside.
  for (const name of ["helm", "kubectl", "kube-apiserver", "kube-controller-manager", "minio"] as const)
    await condaTool(name);
  const vitest = [join(repositoryRoot, "node_modules/.bin/vitest"), "run", "-c", "test/chart.config.ts"];
  const namespaces = ["--net", "--pid", "--mount-proc", "--kill-child"];
  return [
    "unshare",
    ...namespaces,
    "sh",
    "-ec",
    prepare,
    "sh",
    "env",
    `QUORATE_ISOLATED_PACKAGES=${packages}`,
    ...vitest,
    ...vitestArgs,
  ];
}

/** The folder with the packages. Throws outside the namespaces, where the tests would change the host's network. */
export function isolatedPackages(): string {
  const folder = process.env.QUORATE_ISOLATED_PACKAGES;
  if (folder === undefined) throw new Error("run these tests with: npm run chart-test");
  return folder;
}
