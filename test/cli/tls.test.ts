import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ServerCredentials } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { RangeResponse } from "../../src/gen/etcdserver.js";
import { type FakeServer, startFakeServer } from "../client/fake-server.js";
import { makeCertificates } from "../support/certificates/certificates.js";
import { run, timedOut } from "../support/fakes/fake-host.js";
import { tempPathForSuite } from "../support/vitest/fixtures.js";

const folder = tempPathForSuite("cli-tls");
const [known, marked, stranger] = ["ca.crt", "marked.crt", "stranger.crt"].map((name) =>
  join(folder, name),
) as [string, string, string];
let server: FakeServer;

beforeAll(async () => {
  const certificates = makeCertificates();
  writeFileSync(known, certificates.ca);
  writeFileSync(stranger, makeCertificates().ca);
  const { cert, key } = certificates.server;
  const credentials = ServerCredentials.createSsl(null, [{ cert_chain: cert, private_key: key }]);
  server = await startFakeServer({ range: () => newMessage(RangeResponse) }, credentials);
});
afterAll(() => {
  server.stop();
});

const get = (scheme: string, ...flags: string[]) =>
  run(["get", "a", `--endpoints=${scheme}://${server.endpoint}`, "--command-timeout=10m", ...flags]);

test("a command names the problem if TLS fails, before its deadline or with it", async () => {
  expect(await get("https", "--cacert", known)).toMatchObject({ exitCode: 0, error: "" });
  // Saved by an editor on Windows.
  writeFileSync(marked, Buffer.from(`\ufeff${readFileSync(known, "utf8")}`, "utf16le"));
  expect(await get("https", "--cacert", marked)).toMatchObject({ exitCode: 0, error: "" });
  expect(await get("https", "--cacert", stranger)).toMatchObject({
    exitCode: 1,
    error: `Error: cannot connect to https://${server.endpoint}: x509: certificate signed by unknown authority\n`,
  });
  expect(await timedOut(["get", "a", `--endpoints=http://${server.endpoint}`])).toMatchObject({
    exitCode: 1,
    error: expect.stringMatching(/^Error: context deadline exceeded: cannot connect to .* it may use TLS/),
  });
});

test("a certificate or key that cannot be used ends the command, which names the file", async () => {
  const write = (name: string, content: Buffer | string): string => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const { client, server: other } = makeCertificates();
  const [cert, key, wrong] = [
    write("a.crt", client.cert),
    write("a.key", client.key),
    write("b.key", other.key),
  ];
  const empty = write("empty.crt", "");
  for (const [flags, text] of [
    [["--cacert", empty], `${empty}: no certificate: it is empty`],
    [["--cert", cert, "--key", empty], `${empty}: no private key: it is empty`],
    [["--cert", key, "--key", cert], `${key}: no certificate: it has only: PRIVATE KEY`],
    [
      ["--cert", cert, "--key", wrong],
      `${wrong} does not belong to ${cert}: tls: private key does not match public key`,
    ],
    [["--cacert", folder], `open ${folder}: is a directory`],
  ] as const) {
    expect(await get("https", ...flags)).toMatchObject({ exitCode: 128, error: `Error: ${text}\n` });
  }
});
