/**
 * A revocation hits exactly its certificate, in both directions. If these fail, a revoked member still gets the cluster's data, or
 * the certificate of another CA is refused for its serial number.
 */
import { rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import { createServer } from "node:tls";
import { describe, expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { singleRequest } from "../../../src/http2/tls/client-tls.js";
import { noTls } from "../../../src/server/flags/no-tls.js";
import { Revocations } from "../../../src/server/tls/revocations.js";
import { type DialTls, dialTls } from "../../../src/server/tls/tls.js";
import { DerTag, encodeDer, sequence } from "../../../src/tls/der.js";
import {
  type Built,
  build,
  ext,
  extension,
  keyPem,
  loopback,
  newKeys,
  pem,
  x509,
} from "../../support/certificates/built-certificates.js";
import { attribute, entry, list, named } from "../../support/certificates/built-lists.js";
import { policy } from "../../support/certificates/tls-policy.js";
import { tempPathForSuite } from "../../support/vitest/fixtures.js";

const folder = tempPathForSuite("revocation");

const root = build({ name: "Root Cä", extensions: [ext.ca()] });
const ofRoot = named(root.name);
const middle = build({ name: "middle", issuer: root, serial: "07", extensions: [ext.ca()] });
const member = (issuer: Built, serial: string, ...extensions: readonly Buffer[]): Built =>
  build({ name: "member", issuer, serial, extensions: [ext.names(loopback), ...extensions] });

describe("an entry of a list", () => {
  function verdict(lists: string, ...chain: readonly Built[]) {
    const warnings: string[] = [];
    const crlFile = join(folder, "entries.crl");
    writeFileSync(crlFile, lists);
    const log = { ...silentLogger, warn: (_caller: string, text: string) => void warnings.push(text) };
    const revocations = new Revocations({ crlFile, trustedCaFile: "" }, log);
    revocations.load();
    try {
      revocations.admit(chain.map(x509), new Socket().destroy());
      return { isRevoked: false, warnings };
    } catch (error) {
      return { isRevoked: (error as Error).message.endsWith(" revoked"), warnings };
    }
  }
  const revoked = { isRevoked: true, warnings: [] };

  test("does not hit the same serial number of another CA, and says so", () => {
    const lists = list(ofRoot, entry("02")) + list(named("middle"), entry("03"));
    expect(verdict(lists, member(root, "02"))).toEqual(revoked);
    expect(verdict(lists, member(middle, "03"))).toEqual(revoked);
    expect(verdict(lists, member(root, "04"))).toEqual({ isRevoked: false, warnings: [] });
    const warnings = [expect.stringContaining("serial 02 is not revoked: only the list of another CA")];
    expect(verdict(lists, member(middle, "02"))).toEqual({ isRevoked: false, warnings });
  });

  test("hits the number of a CA that has no list, until an empty one is added", () => {
    const lists = list(ofRoot, entry("02"));
    const warnings = [expect.stringMatching(/serial 02 counts as revoked.*add a list of its own CA/)];
    expect(verdict(lists, member(middle, "02"))).toEqual({ isRevoked: true, warnings });
    expect(verdict(lists + list(named("middle")), member(middle, "02")).isRevoked).toBe(false);
  });

  test("hits an issuer in the same way, but neither the list's own CA nor a root", () => {
    const chain = [member(middle, "02"), middle, root];
    expect(verdict(list(named("other"), entry("07")), ...chain).isRevoked).toBe(true);
    expect(verdict(list(named("middle"), entry("07"), entry("01")), ...chain).isRevoked).toBe(false);
    expect(verdict(list(named("middle"), entry("01")), root).isRevoked).toBe(true);
  });

  test("holds for both CAs if two lists have the same number", () => {
    const lists = list(ofRoot, entry("02")) + list(named("middle"), entry("02"));
    for (const issuer of [root, middle]) expect(verdict(lists, member(issuer, "02"))).toEqual(revoked);
  });

  test.each([
    ["other case and spaces", named(" ROOT  cÄ")],
    ["T61String", named(Buffer.from(root.name, "latin1"), 0x14)],
    ["BMPString", named(Buffer.from(root.name, "utf16le").swap16(), DerTag.BmpString)],
  ])("holds if the list spells its CA with %s", (_, issuer) => {
    expect(verdict(list(issuer, entry("02")), member(root, "02"))).toEqual(revoked);
  });

  test("holds if Go has reordered the name of the CA and left out its domain", () => {
    const [name, organization] = [attribute("550403", "ca"), attribute("55040a", "org")];
    const inDomain = (domain: string) =>
      sequence(name, organization, attribute("0992268993f22c640119", domain, 0x16));
    const placeholder = "x".repeat(inDomain("a").length - named("").length);
    const certificate = build({
      name: "member",
      issuer: { name: placeholder, keys: root.keys },
      alter: (body) => inDomain("a").copy(body, body.indexOf(named(placeholder))),
    });
    expect(verdict(list(sequence(organization, name), entry("01")), certificate)).toEqual(revoked);
    expect(verdict(list(inDomain("a"), entry("01")), certificate)).toEqual(revoked);
    expect(verdict(list(inDomain("b"), entry("01")), certificate)).not.toEqual(revoked);
  });

  test("belongs to the issuer that an indirect list names for it, or for an earlier entry", () => {
    const ofMiddle = extension("551d1d", sequence(encodeDer(0xa4, named("middle"))), true);
    const indirect = list(ofRoot, entry("02"), entry("03", ofMiddle), entry("04"));
    const revokedOf = (issuer: Built) =>
      ["02", "03", "04"].filter((serial) => verdict(indirect, member(issuer, serial)).isRevoked);
    expect([revokedOf(root), revokedOf(middle)]).toEqual([["02"], ["03", "04"]]);
  });
});

describe("an outgoing connection", () => {
  const [crlFile, trustedCaFile] = [join(folder, "crl"), join(folder, "ca.crt")];

  function dialer(trusted: readonly Built[], log = silentLogger): DialTls {
    writeFileSync(trustedCaFile, pem(trusted));
    return dialTls({ ...noTls, crlFile, trustedCaFile }, policy, log);
  }

  /** Sends a request to a server that shows `chain`. Resolves to "sent" if a byte arrives there, or else to the error. */
  async function send(dial: DialTls, ...chain: readonly Built[]): Promise<string> {
    const tls = await dial("127.0.0.1");
    const server = createServer({ cert: pem(chain), key: keyPem(chain[0]!) });
    return new Promise<string>((resolve) => {
      server.on("secureConnection", (socket) =>
        socket.on("error", () => {}).on("data", () => socket.end(() => resolve("sent"))),
      );
      server.listen(0, "127.0.0.1", () => {
        const to = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
        const request = singleRequest(to, tls, { timeout: 60_000 });
        request.on("error", ({ message }) => resolve(message)).end();
      });
    }).finally(() => server.close());
  }
  const refused = (serial: string): string => `transport: certificate serial ${serial} revoked`;

  test("sends nothing to a member as soon as the list has it", async () => {
    writeFileSync(crlFile, list(ofRoot));
    const dial = dialer([root]);
    expect(await send(dial, member(root, "02"))).toBe("sent");
    writeFileSync(crlFile, list(ofRoot, entry("02")) + list(named("middle")));
    expect(await send(dial, member(root, "02"))).toBe(refused("02"));
    expect(await send(dial, member(middle, "02"), middle)).toBe("sent");
  });

  test("sends nothing to a member below a revoked CA, however that CA is known", async () => {
    writeFileSync(crlFile, list(ofRoot, entry("07")));
    expect(await send(dialer([root]), member(middle, "02"), middle)).toBe(refused("07"));
    expect(await send(dialer([root, middle]), member(middle, "02"))).toBe(refused("07"));
    expect(await send(dialer([middle]), member(middle, "02"))).toBe(refused("07"));
    const forSecondVerifier = member(middle, "02", ext.onlyEncipherment);
    expect(await send(dialer([root]), forSecondVerifier, middle)).toBe(refused("07"));
  });

  test("finds a revoked CA that comes after another certificate with its name", async () => {
    writeFileSync(crlFile, list(ofRoot, entry("07")));
    const issuer = { name: root.name, keys: newKeys() };
    const decoy = build({ name: "middle", issuer, serial: "08", extensions: [ext.ca()], isExpired: true });
    expect(await send(dialer([root]), member(middle, "02"), decoy, middle)).toBe(refused("07"));
  });

  test("uses the last list while the file cannot be read, and says so once for each time", async () => {
    writeFileSync(crlFile, list(ofRoot, entry("02")));
    const logged: string[] = [];
    const dial = dialer([root], { ...silentLogger, warn: (_, text) => logged.push(text) });
    writeFileSync(crlFile, "");
    expect(await send(dial, member(root, "02"))).toBe(refused("02"));
    expect(await send(dial, member(root, "03"))).toBe("sent");
    expect(logged).toEqual(["failed to read the revocation list"]);
    for (const content of [list(ofRoot, entry("02")), ""]) {
      writeFileSync(crlFile, content);
      await dial("127.0.0.1");
    }
    expect(logged).toHaveLength(2);
  });

  test("is not made before a list has been read", async () => {
    rmSync(crlFile, { force: true });
    await expect(dialer([root])("127.0.0.1")).rejects.toThrow("no such file");
  });
});
