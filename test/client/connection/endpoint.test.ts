import { expect, test } from "vitest";
import { parseEndpoint } from "../../../src/client/connection/endpoint.js";
import { type ConnectOptions, connect } from "../../../src/client/index.js";

const local = { host: "127.0.0.1", port: 2379 };
const socket = { path: "/tmp/etcd.sock" };

test.each([
  ["127.0.0.1:2379", local, "optional"],
  [" host:1 ", { host: "host", port: 1 }, "optional"],
  ["http://127.0.0.1:2379", local, "forbidden"],
  ["https://127.0.0.1:2379/path", local, "required"],
  ["https://host", { host: "host", port: 443 }, "required"],
  ["[::1]:2379", { host: "::1", port: 2379 }, "optional"],
  ["http://[::1]", { host: "::1", port: 443 }, "forbidden"],
  ["http://[fe80::1%25eth0]:2379", { host: "fe80::1%eth0", port: 2379 }, "forbidden"],
  ["[fe80::1%eth0]:2379", { host: "fe80::1%eth0", port: 2379 }, "optional"],
  ["http://[127.0.0.1]:2379", local, "forbidden"],
  [":2379", { host: "localhost", port: 2379 }, "optional"],
  ["http://:2379", { host: "localhost", port: 2379 }, "forbidden"],
  ["unix:/tmp/etcd.sock", socket, "optional"],
  ["unix:///tmp/etcd.sock", socket, "forbidden"],
  ["unixs:///tmp/etcd.sock", socket, "required"],
] as const)("endpoint %s is dialed as %o with TLS %s", (text, address, tls) => {
  expect(parseEndpoint(text)).toEqual({ name: text.trim(), address, tls });
});

test("an endpoint with an unknown scheme is refused before the first call", () => {
  expect(() => parseEndpoint("ftp://host:1")).toThrow('endpoint "ftp://host:1" has an unknown scheme');
});

test.each(["", "http://", "https:///path"])("the endpoint %j without an address is refused", (text) => {
  expect(() => parseEndpoint(text)).toThrow(`endpoint ${JSON.stringify(text)} has no address`);
});

test("an endpoint with a typing error is refused before the first call", () => {
  expect(() => parseEndpoint("http://10.0.0.4 :2379")).toThrow('invalid character " " in host name');
  expect(() => parseEndpoint("[10.0.0.4:2379")).toThrow("is invalid");
  expect(() => parseEndpoint("m1:65536")).toThrow('endpoint "m1:65536" is not host:port');
  expect(() => parseEndpoint("http://host:port")).toThrow('endpoint "http://host:port" is not host:port');
});

test.each([undefined, "host:1", {}, { endpoints: "host:1" }])(
  "connect(%o) says how endpoints are given",
  (options) => {
    expect(() => connect(options as unknown as ConnectOptions)).toThrow(
      'connect({ endpoints: ["host:2379"] })',
    );
  },
);
