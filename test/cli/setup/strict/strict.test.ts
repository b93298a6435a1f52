/** Other TLS stacks verify the certificates of `quorate setup`. If this fails, clients in that language cannot connect. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createServer } from "node:tls";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { run } from "../../../support/fakes/fake-host.js";
import { listenOnLoopback } from "../../../support/network/ports.js";
import { runToEnd } from "../../../support/processes/child-process.js";
import { makeTempDir } from "../../../support/temp-dir.js";
import { longTest } from "../../../support/vitest/long-test.js";

const hosts = ["10.0.0.1", "fd00::2", "db3.example.com"];

let directory: string;
beforeAll(async () => {
  const temp = await makeTempDir("strict");
  directory = temp.path;
  expect(
    await run(["setup", "cluster", `--dir=${directory}`, ...hosts], { program: "quorate" }),
  ).toMatchObject({ exitCode: 0 });
  return () => temp.remove();
});

const openssl = (command: string) => runToEnd("openssl", command.split(" "), { cwd: directory });

test("OpenSSL verifies each certificate strictly, and only for its purpose and its CA", async () => {
  const verifies = async (ca: string, purpose: string, file: string): Promise<boolean> =>
    (
      await openssl(
        `verify -x509_strict -check_ss_sig -auth_level 3 -CAfile ${ca}.crt -purpose ${purpose} ${file}.crt`,
      )
    ).code === 0;
  for (const purpose of ["sslserver", "sslclient"]) {
    expect(await verifies("ca", purpose, "hosts/10.0.0.1/server")).toBe(true);
    expect(await verifies("peer-ca", purpose, "hosts/10.0.0.1/peer")).toBe(true);
  }
  expect(await verifies("ca", "sslclient", "admin/root")).toBe(true);
  expect(await verifies("ca", "sslserver", "admin/root")).toBe(false);
  expect(await verifies("peer-ca", "sslclient", "admin/root")).toBe(false);
});

test("OpenSSL reads root's certificate and key from the file for browsers, and only with its password", async () => {
  const { stdout, code } = await openssl(
    "pkcs12 -in admin/root.p12 -passin file:admin/root.p12-password -nodes",
  );
  expect(code).toBe(0);
  for (const file of ["root.crt", "root.key"])
    expect(stdout).toContain(readFileSync(join(directory, "admin", file), "utf8").trim());
  expect((await openssl("pkcs12 -in admin/root.p12 -passin pass:wrong -nodes")).stderr).toContain(
    "Mac verify error",
  );
});

/** Runs a program of this folder against a server with the certificate of each host. */
async function expectHandshakes(program: string, script: string): Promise<void> {
  const read = (path: string): Buffer => readFileSync(join(directory, path));
  for (const host of hosts) {
    const files = {
      ca: read("ca.crt"),
      cert: read(`hosts/${host}/server.crt`),
      key: read(`hosts/${host}/server.key`),
    };
    const server = createServer({ ...files, requestCert: true }, (socket) => {
      // The client may close first.
      socket.on("error", () => {}).end(`hello ${socket.getPeerCertificate().subject.CN}`);
    });
    onTestFinished(() => void server.close());
    const port = await listenOnLoopback(server);
    const { stdout, stderr } = await runToEnd(program, [
      join(import.meta.dirname, script),
      directory,
      host,
      String(port),
    ]);
    expect(stdout, stderr).toBe("hello root");
  }
}

test("Python connects with strict verification, to addresses and to a name", () =>
  expectHandshakes("python3", "handshake.py"));

// It needs a JDK, which CI does not install.
longTest("Java connects with the file for browsers", () => expectHandshakes("java", "Handshake.java"));
