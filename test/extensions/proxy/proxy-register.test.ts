/** If these fail, clients get the address of a proxy that has stopped, until its lease runs out. */

import { afterEach, beforeEach, expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { ProxyRegister } from "../../../src/extensions/proxy/proxy-register.js";
import {
  LeaseGrantResponse,
  LeaseKeepAliveResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  PutResponse,
} from "../../../src/gen/etcdserver.js";
import type { RpcMethod } from "../../../src/http2/rpc.js";
import { ClusterLink } from "../../../src/net/api/routing/cluster-link.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { openChannel } from "../../support/clients/open-channel.js";
import { startServer, type TestServer } from "../../support/network/grpc-server.js";

const lease = 7n;
/** The calls that the cluster got. */
let calls: string[];
/** The name of a call that is answered when `answer` is called. */
let held: string | undefined;
let answer: () => void;
let server: TestServer;
let link: ClusterLink;
let register: ProxyRegister;

function method(service: string, name: string, respond: (request: Uint8Array) => Uint8Array): RpcMethod {
  return {
    kind: "unary",
    path: `/etcdserverpb.${service}/${name}`,
    decode: (bytes: Uint8Array) => bytes,
    encode: (bytes: Uint8Array) => bytes,
    handle: async (request: Uint8Array) => {
      calls.push(name);
      if (held === name) {
        await new Promise<void>((resolve) => {
          answer = resolve;
        });
      }
      return respond(request);
    },
  };
}

beforeEach(async () => {
  calls = [];
  held = undefined;
  server = await startServer({
    methods: [
      method("Lease", "LeaseGrant", () =>
        LeaseGrantResponse.encode(newMessage(LeaseGrantResponse, { ID: lease })).finish(),
      ),
      method("KV", "Put", () => PutResponse.encode(newMessage(PutResponse)).finish()),
      // A time of 0 says that the lease is gone.
      method("Lease", "LeaseKeepAlive", () =>
        LeaseKeepAliveResponse.encode(newMessage(LeaseKeepAliveResponse)).finish(),
      ),
      method("Lease", "LeaseRevoke", (request) => {
        expect(LeaseRevokeRequest.decode(request).ID).toBe(lease);
        return LeaseRevokeResponse.encode(newMessage(LeaseRevokeResponse)).finish();
      }),
    ],
  });
  link = new ClusterLink(
    [`127.0.0.1:${server.port}`],
    { first: 0, reconnectPauseMs: 200 },
    { connect: openChannel, log: silentLogger, clock: nodeClock },
  );
  await link.connected(5_000);
  const own = { name: "a", address: "127.0.0.1:23790" };
  register = new ProxyRegister({ prefix: "p", ttlSeconds: 60, own }, { link, log: silentLogger });
});
afterEach(async () => {
  link.close();
  await server.close();
});

/** Starts, and stops while the cluster has not answered the call `name`. */
async function stopDuring(name: string): Promise<void> {
  held = name;
  const starting = register.start();
  await expect.poll(() => calls.at(-1)).toBe(name);
  await register.stop();
  answer();
  await starting;
}

test("a proxy that stops while its key is written takes the key's lease back", async () => {
  await stopDuring("Put");
  expect(calls).toEqual(["LeaseGrant", "Put", "LeaseRevoke"]);
});

test("a proxy that stops while it gets its lease writes no key", async () => {
  await stopDuring("LeaseGrant");
  expect(calls).toEqual(["LeaseGrant"]);
});

test("a proxy that stops while it renews its lease does not register again", async () => {
  await register.start();
  await stopDuring("LeaseKeepAlive");
  expect(calls).toEqual(["LeaseGrant", "Put", "LeaseKeepAlive", "LeaseRevoke"]);
});
