/** If this fails, clients drop the answers of a member with several addresses, because they come from another one. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { missingNetworks } from "../../support/network/network-namespace.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { isLeftOut } from "../../support/vitest/leave-out.js";

/** Asks a server for all addresses at two of them. A connected socket takes only answers from the address that it asked. */
const script = `
  import { createSocket } from "node:dgram";
  import { once } from "node:events";
  import { listen } from ${JSON.stringify(join(repositoryRoot, "dist/extensions/dns/sockets.js"))};
  const close = await listen({ host: "0.0.0.0", port: 53 }, (message) => message);
  for (const address of ["10.1.1.1", "10.1.1.2"]) {
    const client = createSocket("udp4");
    client.bind(0, "10.1.1.1");
    await once(client, "listening");
    client.connect(53, address);
    await once(client, "connect");
    client.send("question");
    const [answer] = await once(client, "message", { signal: AbortSignal.timeout(20_000) });
    console.log(address, String(answer));
    client.close();
  }
  close();`;

test.skipIf(isLeftOut(missingNetworks()))("an answer comes from the address that was asked", async () => {
  const prepare = "ip link set lo up && ip addr add 10.1.1.1/24 dev lo && ip addr add 10.1.1.2/24 dev lo";
  const node = [process.execPath, "--input-type=module", "--eval", script];
  const args = ["-rn", "sh", "-c", `${prepare} && exec "$@"`, "sh", ...node];
  const { stdout, stderr } = await runToEnd("unshare", args);
  expect(stdout, stderr).toBe("10.1.1.1 question\n10.1.1.2 question");
});
