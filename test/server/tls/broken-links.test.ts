/** If this fails, `why` calls a member down that only has the wrong certificates, and `setup apply` is slow to undo such a change. */
import { expect, test } from "vitest";
import { startServer } from "../../../src/embedded/testing.js";
import { issued, memberFiles, newCa } from "../../support/certificates/member-files.js";
import { freePorts } from "../../support/network/ports.js";

const [ca, otherCa] = [newCa("own"), newCa("other")];
const usual = { own: issued(ca), trusted: [ca] };

test.for([
  ["shows a foreign certificate", { ...usual, own: issued(otherCa) }, "unknown authority", true],
  ["refuses this member's", { ...usual, trusted: [otherCa] }, "remote error", true],
  ["does not run", undefined, "ECONNREFUSED", false],
] as const)(
  "a broken link says whether TLS has failed: the peer %s",
  async ([, plan, reason, isTlsFailure]) => {
    const { path } = await memberFiles(usual);
    const [ownUrl, unusedUrl] = (await freePorts(2)).map((port) => `https://127.0.0.1:${port}`);
    await using server = await startServer({
      listenPeerUrls: ownUrl!,
      initialAdvertisePeerUrls: ownUrl!,
      initialCluster: `test=${ownUrl}`,
      peerCertFile: path("peer.crt"),
      peerKeyFile: path("peer.key"),
      peerTrustedCaFile: path("ca.crt"),
    });
    const client = server.client();
    await client.cluster.memberAdd(plan ? (await memberFiles(plan)).urls : [unusedUrl!], { learner: true });
    await expect
      .poll(async () => (await client.load.member()).brokenLinks)
      .toMatchObject([{ reason: expect.stringContaining(reason), isTlsFailure }]);
  },
);
