import { expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { silentLogger } from "../../../src/base/logger.js";
import { buildProxyConfig } from "../../../src/extensions/proxy/config.js";
import { findEndpoints } from "../../../src/extensions/proxy/endpoints.js";
import { grpcProxy, parseStart } from "../../../src/extensions/proxy/flags.js";

const configOf = (...args: readonly string[]) =>
  buildProxyConfig(parseStart(grpcProxy, ["start", ...args])!.flags);

test("values have the forms of Go's flags", () => {
  const config = configOf(
    ...["--endpoints", "a:1,b:2", "--endpoints=c:3", "--debug", "--permit-without-stream=false"],
    ...["--grpc-keepalive-interval=1m", "--dial-keepalive-time=0s", "--listen-addr=:5"],
    ...["--max-send-bytes=0x10", "--max-concurrent-streams=0"],
  );
  expect(config).toMatchObject({
    debug: true,
    listenUrl: { scheme: "http", host: "", port: 5 },
    connections: {
      keepaliveIntervalMs: 60_000,
      concurrentStreamsMax: 4_294_967_295,
    },
    requestBytesMax: 16 + limits.requestOverheadBytesMax,
    cluster: { endpoints: ["a:1", "b:2", "c:3"], keepaliveIntervalMs: Infinity, pingsOnlyInCalls: true },
  });
});

test.each(["1", "t", "T", "TRUE", "true", "True"])("--auto-tls=%s serves TLS", (text) => {
  expect(configOf(`--auto-tls=${text}`).listenUrl.scheme).toBe("https");
});

test.each(["0", "f", "F", "FALSE", "false", "False"])("--auto-tls=%s serves no TLS", (text) => {
  expect(configOf(`--auto-tls=${text}`).listenUrl.scheme).toBe("http");
});

test.each([
  [
    ["--auto-tls=yes"],
    'invalid argument "yes" for "--auto-tls" flag: strconv.ParseBool: parsing "yes": invalid',
  ],
  [["--experimental-leasing-prefix=x"], "--experimental-leasing-prefix is not supported"],
  [["--enable-pprof"], "--enable-pprof is not supported"],
  [["--resolver-prefix=x"], "invalid resolver-ttl 0"],
  [["--resolver-ttl=5"], 'invalid resolver-prefix ""'],
  [
    ["--resolver-ttl=five", "--resolver-prefix=x"],
    'invalid argument "five" for "--resolver-ttl" flag: strconv.ParseInt: parsing "five"',
  ],
  [["--grpc-keepalive-timeout=5"], '"--grpc-keepalive-timeout" flag: time: missing unit in duration "5"'],
  [["--cert=/nonexistent"], "cannot use --cert: open /nonexistent"],
  [["--unknown"], "unknown flag: --unknown"],
  [["--endpionts", "x"], "unknown flag: --endpionts\nDid you mean --endpoints?"],
])("%j ends the start with an error", (args, message) => {
  expect(() => configOf(...args)).toThrow(message);
});

test("DNS names the members: those with TLS, unless a flag allows the others", async () => {
  const records: Readonly<Record<string, string>> = {
    "_etcd-client-ssl-blue._tcp.example.org": "a.example.org",
    "_etcd-client-blue._tcp.example.org": "b.example.org.",
  };
  const resolveSrv = async (query: string) => [{ name: records[query]!, port: 2379, priority: 0, weight: 0 }];
  const found = (...args: readonly string[]) => {
    const flags = ["--discovery-srv=example.org", "--discovery-srv-name=blue", ...args];
    return findEndpoints(configOf(...flags).cluster, { resolveSrv }, silentLogger);
  };
  expect(await found()).toEqual(["https://a.example.org:2379"]);
  expect(await found("--insecure-discovery")).toEqual([
    "https://a.example.org:2379",
    "http://b.example.org:2379",
  ]);
});
