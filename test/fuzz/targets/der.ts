/** Certificates and revocation lists. */

import { parseRevocationLists } from "../../../src/server/tls/revocation-list.js";
import { parseCertificate } from "../../../src/tls/certificate-fields.js";
import { DerError, DerTag, encodeDer } from "../../../src/tls/der.js";
import { dnsName, ext, extension, loopback, uriName } from "../../support/certificates/built-certificates.js";
import { choose, chosenSeed, type FuzzTarget } from "../target.js";

const parsers = [parseCertificate, parseRevocationLists];

const element = (tag: number, hex: string): Buffer => encodeDer(tag, Buffer.from(hex, "hex"));
const sequence = (...parts: readonly Buffer[]): Buffer => encodeDer(DerTag.Sequence, ...parts);
const id = (hex: string): Buffer => element(DerTag.ObjectId, hex);
const one = element(DerTag.Integer, "01");
const time = encodeDer(DerTag.UtcTime, Buffer.from("200101000000Z"));
const name = sequence(encodeDer(DerTag.Set, sequence(id("550403"), element(DerTag.PrintableString, "61"))));
const algorithm = sequence(id("2a8648ce3d040302"));

/** The parsers verify neither keys nor signatures. Real ones would differ in each run. */
const signed = (...body: readonly Buffer[]): Buffer =>
  sequence(sequence(...body), algorithm, element(DerTag.BitString, "0001"));
const rsaKey = sequence(
  sequence(id("2a864886f70d010101"), element(0x05, "")),
  encodeDer(DerTag.BitString, Buffer.of(0), sequence(one, element(DerTag.Integer, "010001"))),
);

function certificate(...extensions: readonly Buffer[]): Buffer {
  const version = encodeDer(0xa0, element(DerTag.Integer, "02"));
  const list = encodeDer(0xa3, sequence(...extensions));
  return signed(version, one, algorithm, name, sequence(time, time), name, rsaKey, list);
}

const uri = uriName("spiffe://a.example:1/b%20?c");

export const target: FuzzTarget = {
  seeds: () => [
    ...[
      certificate(ext.ca(1), ext.keyId("01"), ext.onlyEncipherment, ext.permittedName("a.example")),
      certificate(ext.names(dnsName("a.example"), uri, loopback), ext.uses("2b06010505070301")),
      certificate(ext.issuerKeyId("01"), ext.requireExplicitPolicy, extension("551d36", one)),
      certificate(
        extension("551d1f", sequence(sequence(encodeDer(0xa0, encodeDer(0xa0, uri))))),
        extension("551d20", sequence(sequence(id("551d2000")))),
        extension("2b06010505070101", sequence(sequence(id("2b06010505073001"), uri))),
      ),
    ].map((der) => chosenSeed(0, der)),
    chosenSeed(1, signed(one, algorithm, name, time, time, sequence(sequence(one, time)))),
  ],
  parse(input) {
    const [parse, der] = choose(parsers, input);
    parse(der);
  },
  errors: [DerError],
};
