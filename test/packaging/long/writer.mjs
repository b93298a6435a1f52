/** An application: puts the keys PREFIX0, PREFIX1 and so on, and repeats a put until it is acknowledged. Prints the key and the time of each. */
import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { connect } from "quorate/client";

const pauseMs = 50;
const [prefix] = process.argv.slice(2);
const { ETCDCTL_ENDPOINTS, ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY } = process.env;
const [caPem, certPem, keyPem] = [ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY].map((path) =>
  readFileSync(path),
);
const client = connect({ endpoints: ETCDCTL_ENDPOINTS.split(","), tls: { caPem, certPem, keyPem } });

for (let number = 0; ; await pause(pauseMs)) {
  try {
    await client.kv.put(`${prefix}${number}`, "");
    console.log(`${prefix}${number++} ${Date.now()}`);
  } catch (error) {
    console.error(`${new Date().toISOString()} ${error.message}`);
  }
}
