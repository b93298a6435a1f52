/** npm's `etcd3` with its default settings, behind the protocol of test/interop/go/kv (../../clients/client-program.ts). */
import "../../../test/support/clients/address-as-server-name.mjs";
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { Etcd3 } from "etcd3";

const clients = new Map();

/** Requests for the same endpoints share a client. */
function clientOf({ endpoints, credentials: { caPem, certPem, keyPem, user, password } }) {
  const name = endpoints.join();
  if (!clients.has(name)) {
    const [rootCertificate, certChain, privateKey] = [caPem, certPem, keyPem].map((pem) => Buffer.from(pem));
    const options = {
      hosts: endpoints,
      ...(caPem !== "" && { credentials: { rootCertificate, certChain, privateKey } }),
      ...(user !== "" && { auth: { username: user, password } }),
    };
    clients.set(name, new Etcd3(options));
  }
  return clients.get(name);
}

/**
 * The library's circuit breaker stays open for 5 s. A call that times out just after that opens it again, so with a timeout of 5 s
 * a few milliseconds would decide whether the calls of another 5 s fail.
 */
const timeoutMsMax = 4_500;
const deadline = ({ timeoutMs }) => ({ deadline: Date.now() + Math.min(timeoutMs, timeoutMsMax) });

async function untilLost(lease) {
  const [error] = await once(lease, "lost");
  throw error;
}

/** The first `report` sends the head of the response. */
const handlers = {
  put: (client, request) => client.put(request.key).value(request.value).options(deadline(request)).exec(),
  range: (client, request) => client.get(request.key).options(deadline(request)).exec(),
  async watch(client, { key }, report) {
    const watcher = await client.watch().key(key).create();
    watcher.on("put", ({ version }) => report({ events: [{ pair: { version: Number(version) } }] }));
    report({});
    await once(watcher, "end");
  },
  async lease(client, { key, ttlSeconds }, report) {
    const lease = client.lease(ttlSeconds);
    await lease.put(key).value("");
    report({});
    await untilLost(lease);
  },
  /** This library cannot wait for a lock, so it takes one that is free. */
  async lock(client, { key, ttlSeconds }, report) {
    const lock = await client.lock(`${key}/free`).ttl(ttlSeconds).acquire();
    report({ held: true });
    await untilLost(lock.lease);
  },
};

const server = createServer(async (incoming, response) => {
  const report = (line) => response.write(`${JSON.stringify(line)}\n`);
  try {
    const request = await json(incoming);
    await handlers[request.kind](clientOf(request), request, report);
  } catch ({ message }) {
    if (response.headersSent) report({ error: message });
    else response.writeHead(503).write(message);
  }
  response.end();
});
// The test's agent must never reuse a connection that is being closed here.
server.keepAliveTimeout = 0;
server.listen(0, "127.0.0.1", () => console.log(`127.0.0.1:${server.address().port}`));

// The library throws from the callbacks of its streams. That must not stop the clients of the other clusters. The watch that it
// leaves behind misses its events, and so counts as lost.
process.on("uncaughtException", (error) => console.error(error));
