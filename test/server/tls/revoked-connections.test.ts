/** If these fail, a stolen key keeps the connections that it has, or a mistake with a file disconnects everybody. */
import { once } from "node:events";
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { connect as connectNet, type Socket } from "node:net";
import { join } from "node:path";
import { connect, createServer } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import { secureSocket } from "../../../src/http2/tls/client-tls.js";
import { noTls } from "../../../src/server/flags/no-tls.js";
import { WatchedFiles } from "../../../src/server/tls/file-watch.js";
import { dialTls, listenTls } from "../../../src/server/tls/tls.js";
import {
  type Built,
  build,
  ext,
  keyPem,
  loopback,
  pem,
} from "../../support/certificates/built-certificates.js";
import { entry, list, named } from "../../support/certificates/built-lists.js";
import { policy } from "../../support/certificates/tls-policy.js";
import { noDeadline, openChannel } from "../../support/clients/open-channel.js";
import { startServer } from "../../support/network/grpc-server.js";
import { listenOnLoopback } from "../../support/network/ports.js";
import { tempPathForSuite } from "../../support/vitest/fixtures.js";

const folder = tempPathForSuite("revoked-connections");

const newCa = (name: string): Built => build({ name, extensions: [ext.ca()] });
const [oldCa, nextCa] = [newCa("old"), newCa("next")];
const issue = (issuer: Built, serial: string, days?: readonly [number, number]): Built =>
  build({ name: "app", issuer, serial, extensions: [ext.names(loopback)], ...(days && { days }) });
const listOf = (ca: Built, ...serials: readonly string[]): string =>
  list(named(ca.name), ...serials.map((serial) => entry(serial)));
const own = issue(oldCa, "7f");

/** The files of one test. They are replaced in one step. */
function filesWith(trusted: readonly Built[], lists: string) {
  const directory = mkdtempSync(join(folder, "files-"));
  const write = (name: string, content: string | Buffer): string => {
    writeFileSync(join(directory, "new"), content);
    renameSync(join(directory, "new"), join(directory, name));
    return join(directory, name);
  };
  const tls = {
    ...{ ...noTls, certFile: write("own.crt", pem([own])), keyFile: write("own.key", keyPem(own)) },
    ...{ trustedCaFile: write("ca.crt", pem(trusted)), crlFile: write("crl", lists) },
  };
  const logged: unknown[] = [];
  const log: Logger = { ...silentLogger, warn: (_, text, fields) => void logged.push({ text, ...fields }) };
  return { tls, write, log, logged };
}

async function listen(endpoint: "client" | "peer", trusted: readonly Built[], lists: string) {
  const files = filesWith(trusted, lists);
  const address = { url: "https://127.0.0.1:1", endpoint, alsoPlain: false };
  const resolver = { reverse: async () => [], lookup: async () => [] };
  const tls = listenTls(files.tls, policy, address, { log: files.log, resolver });
  const server = await startServer({ tls, endpoint }, files.log);
  onTestFinished(() => server.close());
  const shown = (certificate: Built) => ({
    ca: pem([oldCa]),
    cert: pem([certificate]),
    key: keyPem(certificate),
  });
  /** An idle connection, which has made one call. */
  const grpc = async (certificate: Built) => {
    const channel = await openChannel(`127.0.0.1:${server.port}`, { tls: shown(certificate) });
    onTestFinished(() => channel.close());
    const call = () => channel.unary("/test.Test/Echo", Buffer.from("hello"), noDeadline);
    await call();
    return { call, closed: () => expect.poll(() => channel.closed).toBe(true) };
  };
  const http1 = async (certificate: Built): Promise<Socket> => {
    const socket = connect({ host: "127.0.0.1", port: server.port, ...shown(certificate) });
    socket.on("error", () => {}).write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
    await once(socket, "data");
    return socket;
  };
  return { ...files, grpc, http1 };
}

/** Resolves when a look at the file that began after this call has had its effect. No connection may be opened meanwhile. */
async function lookedAt(path: string): Promise<void> {
  const refresh = vi.spyOn(WatchedFiles.prototype, "refresh");
  const looks = () =>
    (refresh.mock.contexts as WatchedFiles<unknown>[]).filter(({ paths }) => paths[0] === path);
  await expect.poll(() => looks().length).toBeGreaterThan(1);
  refresh.mockRestore();
}

test.each(["client", "peer"] as const)(
  "the %s port closes the idle connections of a revoked certificate",
  async (endpoint) => {
    const { grpc, http1, write, logged } = await listen(endpoint, [oldCa], listOf(oldCa));
    const stolen = issue(oldCa, "02");
    const [channel, socket, other] = [
      await grpc(stolen),
      await http1(stolen),
      await grpc(issue(oldCa, "03")),
    ];
    write("crl", listOf(oldCa, "02"));
    await Promise.all([channel.closed(), expect.poll(() => socket.destroyed).toBe(true)]);
    await other.call();
    const line = {
      text: "closed a connection because its certificate is revoked",
      "remote-addr": expect.stringMatching(/^127\.0\.0\.1:[1-9]/),
      error: "transport: certificate serial 02 revoked",
    };
    expect(logged).toEqual([line, line]);
  },
);

test("a list that a new connection has read first also closes the open ones", async () => {
  const { grpc, write } = await listen("client", [oldCa], listOf(oldCa));
  const stolen = await grpc(issue(oldCa, "02"));
  write("crl", listOf(oldCa, "02"));
  await grpc(issue(oldCa, "03"));
  await stolen.closed();
});

test("a revoked CA closes the connections below it, also after it has left the bundle", async () => {
  const middle = build({ name: "middle", issuer: oldCa, serial: "07", extensions: [ext.ca()] });
  const { grpc, write } = await listen("client", [oldCa, middle], listOf(oldCa));
  const below = await grpc(issue(middle, "02"));
  write("ca.crt", pem([oldCa]));
  write("crl", listOf(oldCa, "07"));
  await below.closed();
});

test("a member closes its own connection to a server that is revoked", async () => {
  const { tls, write, log } = filesWith([oldCa], listOf(oldCa));
  const dial = dialTls(tls, policy, log);
  const connectTo = async (shown: Built): Promise<Socket> => {
    const server = createServer({ cert: pem([shown]), key: keyPem(shown) }, (socket) =>
      socket.on("error", () => {}),
    );
    const port = await listenOnLoopback(server);
    const plain = connectNet(port, "127.0.0.1");
    const socket = await secureSocket(plain, await dial("127.0.0.1"), new AbortController().signal);
    onTestFinished(() => {
      server.close();
      socket.destroy();
    });
    return socket;
  };
  const [toStolen, toOther] = [await connectTo(issue(oldCa, "02")), await connectTo(issue(oldCa, "03"))];
  write("crl", listOf(oldCa, "02"));
  await expect.poll(() => toStolen.destroyed).toBe(true);
  expect(toOther.destroyed).toBe(false);
});

test("a list that cannot be read closes nothing, and the next good one counts", async () => {
  const { grpc, write, tls } = await listen("client", [oldCa], listOf(oldCa, "05"));
  const [first, second] = [await grpc(issue(oldCa, "02")), await grpc(issue(oldCa, "03"))];
  for (const damage of [() => write("crl", "no list"), () => rmSync(tls.crlFile)]) {
    damage();
    await lookedAt(tls.crlFile);
    await Promise.all([first.call(), second.call()]);
  }
  write("crl", listOf(oldCa, "02"));
  await first.closed();
  await second.call();
});

test("a new list closes no connection whose certificate has expired, or whose CA has left the bundle", async () => {
  const { grpc, write } = await listen("client", [oldCa, nextCa], listOf(oldCa));
  const [ofOld, stolen] = [await grpc(issue(oldCa, "03")), await grpc(issue(nextCa, "02"))];
  const expiring = issue(nextCa, "04", [-1, 4 / 86_400]);
  const ofExpired = await grpc(expiring);
  write("ca.crt", pem([nextCa]));
  await expect(grpc(issue(oldCa, "03"))).rejects.toThrow();
  await expect
    .poll(() =>
      grpc(expiring).then(
        () => "admitted",
        () => "refused",
      ),
    )
    .toBe("refused");
  write("crl", listOf(nextCa, "02"));
  await stolen.closed();
  await Promise.all([ofOld.call(), ofExpired.call()]);
});

test.each([
  ["both CAs, and an empty list of one", [oldCa, nextCa], listOf(nextCa)],
  ["both CAs, and a list of one", [oldCa, nextCa], listOf(oldCa, "09")],
  ["the list of a CA that is not trusted yet", [oldCa], listOf(nextCa, "09")],
  ["the list of a CA that is no longer trusted", [nextCa], listOf(oldCa, "09")],
  ["a list of each CA", [oldCa, nextCa], listOf(oldCa, "09") + listOf(nextCa)],
])("during a rotation, a port with %s admits its clients without a warning", async (_, trusted, lists) => {
  const { grpc, logged } = await listen("client", trusted, lists);
  for (const ca of trusted) await grpc(issue(ca, "02"));
  expect(logged).toEqual([]);
});

test("the list of one CA closes no connection of another CA with the same serial number", async () => {
  const { grpc, write } = await listen("client", [oldCa, nextCa], listOf(oldCa));
  const [ofNext, ofOld] = [await grpc(issue(nextCa, "02")), await grpc(issue(oldCa, "02"))];
  write("crl", listOf(oldCa, "02") + listOf(nextCa));
  await ofOld.closed();
  await ofNext.call();
});
