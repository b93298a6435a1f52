/** Settings that ask for protection, and would leave a port open. If a row fails, strangers can write to a member that looks protected. */
import { describe, expect, test } from "vitest";
import { buildProxyConfig } from "../../src/extensions/proxy/config.js";
import { grpcProxy, parseStart } from "../../src/extensions/proxy/flags.js";
import { load, warningsOf } from "../server/flags/loaded.js";

const pair = "--cert-file=c --key-file=k";
const mutual = `${pair} --trusted-ca-file=ca --client-cert-auth`;
const ofPeers = (flags: string): string => flags.replaceAll("--", "--peer-");
const clients = (urls: string): string => `--listen-client-urls=${urls}`;
const peers = (urls: string): string => `--listen-peer-urls=${urls}`;
const argsOf = (flags: string) =>
  `--name=m1 --data-dir=d --advertise-client-urls=https://m1:2379 ${flags}`.split(" ");

describe("a member", () => {
  test.each([
    [`${clients("http://0.0.0.0:2379")} ${mutual}`, "--cert-file has no effect without an https URL"],
    [`${clients("http://127.0.0.1:2379,http://10.0.0.1:2379")} --auto-tls`, "could use http://10.0.0.1:2379"],
    [`${clients("http://[::]:2379")} --client-cert-auth`, "--client-cert-auth has no effect"],
    [`--listen-client-http-urls=http://10.0.0.1:2378 ${pair}`, "could use http://10.0.0.1:2378"],
    [`${peers("http://10.0.0.1:2380")} ${ofPeers(mutual)}`, "write https in --listen-peer-urls"],
    [`${clients("https://10.0.0.1:2379")} ${pair} ${peers("http://10.0.0.1:2380")} --peer-auto-tls`, "peer"],
    [`${clients("https://10.0.0.1:2379")} --auto-tls --client-cert-auth`, "auto TLS checks no certificate"],
    [`${peers("https://10.0.0.1:2380")} --peer-auto-tls --peer-trusted-ca-file=ca`, "auto TLS checks no"],
    [
      `${peers("https://10.0.0.1:2380")} ${ofPeers(`${pair} --cert-allowed-cn=m`)}`,
      "asks for no certificate",
    ],
  ])("does not start with %s", async (flags, reason) => {
    expect(await load(argsOf(flags))).toMatchObject({
      kind: "invalid",
      message: expect.stringContaining(reason),
    });
  });

  test.each([
    [`${clients("http://127.0.0.2:2379,http://[::1]:2379,http://localhost:1,unix://s")} ${pair}`, 4],
    [`${clients("http://10.0.0.1:2379,https://10.0.0.1:2378")} ${mutual}`, 2],
    [`${clients("http://10.0.0.1:2379")} --listen-metrics-urls=https://10.0.0.1:2381 ${pair}`, 1],
    [`${peers("http://0.0.0.0:2380,https://0.0.0.0:2380")} ${ofPeers(mutual)}`, 2],
    [`${clients("https://10.0.0.1:2379")} ${mutual} ${peers("http://10.0.0.1:2380")}`, 0],
    [`${clients("http://10.0.0.1:2379")} --client-cert-auth=false --cert-file= --tls-min-version=TLS1.3`, 0],
    [`${peers("https://10.0.0.1:2380")} --peer-auto-tls`, 0],
  ])("starts with %s, and warns %i times", async (flags, count) => {
    expect(await warningsOf(argsOf(flags))).toEqual(Array(count).fill(expect.stringMatching(/^scheme is /)));
  });
});

test("the proxy does not serve other hosts without TLS beside its TLS flags", () => {
  const start = (address: string) => () =>
    buildProxyConfig(parseStart(grpcProxy, `start --listen-addr=${address} ${pair}`.split(" "))!.flags);
  expect(start("http://0.0.0.0:23790")).toThrow("anybody could use http://0.0.0.0:23790");
  expect(start("http://127.0.0.1:23790")).not.toThrow();
  expect(start("0.0.0.0:23790")).not.toThrow();
});
