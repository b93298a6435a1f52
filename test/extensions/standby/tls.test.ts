/** Only the standby has --standby-* flags for TLS. If this fails, the old primary accepts writes beside the new one, or never again. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { writeTlsFiles } from "../../support/certificates/certificates.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";
import { longTest } from "../../support/vitest/long-test.js";
import { lastingSite, outcomeOfPut, replicated, server, typed } from "./sites.js";

async function sites({ isMutual }: { readonly isMutual: boolean }) {
  const path = await tempPathForTest("tls");
  const files = await writeTlsFiles(path);
  const served = {
    ...{ certFile: files.server.cert, keyFile: files.server.key },
    ...(isMutual ? { trustedCaFile: files.ca, clientCertAuth: true } : {}),
  };
  const flags = { ...(await lastingSite("https")), ...served };
  const [caPem, certPem, keyPem] = [files.ca, files.client.cert, files.client.key].map((file) =>
    readFileSync(file),
  );
  const tls = { caPem, certPem, keyPem };
  const primary = await server(flags);
  const standby = await server({
    ...(await lastingSite("https")),
    ...served,
    standbyOf: [primary.endpoint],
    ...{
      standbyTrustedCaFile: files.ca,
      standbyCertFile: files.client.cert,
      standbyKeyFile: files.client.key,
    },
  });
  await replicated(primary.client({ tls }), standby.endpoint);
  const words = [`--cacert=${files.ca}`, `--cert=${files.client.cert}`, `--key=${files.client.key}`];
  return { primary, standby, flags, tls, words };
}

longTest(
  "a primary that lacks the CA says so, and is still demoted when it returns after a failover",
  async () => {
    const { primary, standby, flags, tls, words } = await sites({ isMutual: false });
    await expect.poll(() => typed(primary, "why", ...words)).toContain("--standby-trusted-ca-file");
    await primary.stop();
    await standby.client({ tls }).standby.promote();
    const a = (await server(flags)).client({ tls });
    await expect.poll(async () => (await a.standby.status()).role).toBe("handed over");
  },
);

test("a primary that the standby does not let in accepts writes, until the standby says that it was promoted", async () => {
  const { primary, standby, flags, tls, words } = await sites({ isMutual: true });
  await primary.stop();
  const restarted = await server(flags);
  await expect.poll(() => outcomeOfPut(restarted.client({ tls }))).toBe("accepted");
  await expect.poll(() => typed(restarted, "why", ...words)).toContain("cannot reach the other site");

  await restarted.stop();
  await standby.client({ tls }).standby.promote();
  const replaced = (await server(flags)).client({ tls });
  await expect.poll(async () => (await replaced.standby.status()).role).toBe("handed over");
});
