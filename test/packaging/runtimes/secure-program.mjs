/** Uses TLS with a client certificate, a login, a watch, a lease and a lock. Prints what it has seen. */
import { readFileSync } from "node:fs";
import { connect } from "quorate/client";
import { Mutex, openSession } from "quorate/recipes";

const [endpoint, prefix] = process.argv.slice(2);
const pem = (name) => readFileSync(`tls/${name}`);
const tls = { caPem: pem("ca.crt"), certPem: pem("client.crt"), keyPem: pem("client.key") };
// A busy host can take longer than the defaults allow.
const timeouts = { dialMs: 60_000, callMs: 60_000 };
const options = { endpoints: [endpoint], tls, auth: { user: "root", password: "secret" }, timeouts };

async function problemWith(changes) {
  const client = connect({ ...options, ...changes });
  const error = await client.kv.get("a").catch((reason) => reason);
  await client.close();
  return error.problem;
}

const root = connect(options);
const client = root.namespace(prefix);
const seen = {};

const { header } = await client.kv.put("large", "x".repeat(1_000_000));
for await (const { events } of client.watch("large", { startRevision: header.revision })) {
  seen.watchedBytes = events[0].kv.value.length;
  break;
}

const renewed = Promise.withResolvers();
const { id } = await client.leases.grant(60);
const lease = client.leases.keepAlive(id, { onRenewed: renewed.resolve });
seen.renewedSeconds = (await renewed.promise).ttlSeconds;
await lease.revoke();

const [first, second] = [await openSession(client), await openSession(client)];
await new Mutex(first, "job").lock();
seen.isExclusive = (await new Mutex(second, "job").tryLock()) === undefined;
const waiting = new Mutex(second, "job").lock();
await first.close();
seen.isPassedOn = !(await waiting).lost.aborted;
await second.close();
await root.close();

seen.refusals = [
  await problemWith({ auth: { user: "root", password: "wrong" } }),
  await problemWith({ tls: { ...tls, caPem: pem("stranger-ca.crt") } }),
  await problemWith({ tls: { ...tls, serverName: "other.example" } }),
];
console.log(JSON.stringify(seen));
