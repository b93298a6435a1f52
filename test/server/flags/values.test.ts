import { describe, expect, test } from "vitest";
import { ConfigError } from "../../../src/server/flags/config-error.js";
import { parseFeatureGates } from "../../../src/server/flags/feature-gates.js";
import { tlsPolicy } from "../../../src/server/flags/tls-policy.js";
import {
  certifiedName,
  checkListenUrls,
  loggedUrls,
  parseEndpointUrl,
  parseServerUrl,
  parseServerUrls,
  socketAddress,
  urlTexts,
} from "../../../src/server/flags/urls.js";

describe("URLs", () => {
  test("host, port and IPv6 brackets", () => {
    expect(parseServerUrl("http://127.0.0.1:2380")).toMatchObject({
      scheme: "http",
      host: "127.0.0.1",
      port: 2380,
    });
    expect(parseServerUrl("https://[::1]:2380")).toMatchObject({ scheme: "https", host: "::1", port: 2380 });
    expect(parseServerUrl("unix://m1:23800")).toMatchObject({ scheme: "unix", host: "m1:23800" });
  });

  test("a link-local address has its interface, but its certificate does not", () => {
    const url = parseServerUrl("https://[FE80::0:1%25eth0]:2380");
    expect(socketAddress(url)).toEqual({ host: "fe80::1%eth0", port: 2380 });
    expect(certifiedName(url)).toBe("fe80::1");
    expect(parseEndpointUrl("[fe80::1%eth0]:2380", "https")).toMatchObject({ host: "fe80::1%eth0" });
  });

  test("URLs of an old log that nobody can connect to are left out", () => {
    expect(urlTexts(loggedUrls(["http://10.0.0.4 :2380", "http://m1:2380"]))).toEqual(["http://m1:2380"]);
  });

  test("a list is sorted, so that all members see one order", () => {
    expect(urlTexts(parseServerUrls(["http://localhost:2", " http://127.0.0.1:1"]))).toEqual([
      "http://127.0.0.1:1",
      "http://localhost:2",
    ]);
  });

  test.each([
    ["http://127.0.0.1", 'URL address does not have the form "host:port": http://127.0.0.1'],
    ["http://127.0.0.1:2380/", "URL must not contain a path: http://127.0.0.1:2380/"],
    ["http://127.0.0.1:x", 'parse "http://127.0.0.1:x": invalid port ":x" after host'],
    ["127.0.0.1:2379", 'parse "127.0.0.1:2379": first path segment in URL cannot contain colon'],
    ["localhost:2379", "URL scheme must be http, https, unix, or unixs: localhost:2379"],
  ])("%s", (text, message) => {
    expect(() => parseServerUrl(text)).toThrow(new ConfigError(message));
  });

  test("a listen URL must not have another host name", () => {
    expect(() => checkListenUrls(parseServerUrls(["http://foo:2380"]))).toThrow(
      "expected IP in URL for binding (http://foo:2380)",
    );
    checkListenUrls(parseServerUrls(["http://localhost:2380", "http://[::]:1", "http://0.0.0.0:2"]));
  });
});

describe("feature gates", () => {
  test("lease checkpoints are on by default, and disabling them also disables their persistence", () => {
    expect(parseFeatureGates("")).toMatchObject({ LeaseCheckpoint: true, LeaseCheckpointPersist: true });
    expect(parseFeatureGates("LeaseCheckpoint=false")).toMatchObject({
      LeaseCheckpoint: false,
      LeaseCheckpointPersist: false,
    });
    expect(() => parseFeatureGates("LeaseCheckpoint=false,LeaseCheckpointPersist=true")).toThrow(ConfigError);
  });

  test("AllAlpha and AllBeta set a whole stage, except for features that are named", () => {
    const gates = parseFeatureGates("AllAlpha=true, PriorityRequest=false,");
    expect(gates).toMatchObject({ CompactHashCheck: true, PriorityRequest: false, FastLeaseKeepAlive: true });
  });

  test("invalid texts are refused", () => {
    expect(() => parseFeatureGates("AllBeta")).toThrow("missing bool value for AllBeta");
    expect(() => parseFeatureGates("AllBeta=x")).toThrow("invalid value of AllBeta=x");
    expect(() => parseFeatureGates("constructor=true")).toThrow("unrecognized feature gate: constructor");
  });
});

test("cipher suites are translated for OpenSSL, and unknown ones are refused", () => {
  const ciphers = (cipherSuites: readonly string[]) =>
    tlsPolicy({ minVersion: "", maxVersion: "", cipherSuites, selfSignedValidityYears: 1 }).ciphers;
  expect(ciphers(["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"])).toEqual(["ECDHE-RSA-AES128-GCM-SHA256"]);
  const withRc4 = ["TLS_RSA_WITH_RC4_128_SHA", "TLS_RSA_WITH_AES_128_GCM_SHA256"];
  expect(ciphers(withRc4)).toEqual(["AES128-GCM-SHA256"]);
  expect(() => ciphers(withRc4.slice(0, 1))).toThrow("only broken TLS cipher suites");
  expect(() => ciphers(["toString"])).toThrow('unexpected TLS cipher suite "toString"');
});
