/** Prints each export that differs between `import` and `require`, and each class that the bundle has renamed. */
import { createRequire } from "node:module";
import { connect } from "quorate";
import { Etcd3 } from "quorate/etcd3";
import { startServer } from "quorate/testing";

const require = createRequire(import.meta.url);
for (const entry of ["", "/client", "/etcd3", "/recipes", "/server", "/testing"]) {
  const [imported, required] = [await import(`quorate${entry}`), require(`quorate${entry}`)];
  for (const name of Object.keys({ ...imported, ...required })) {
    const value = imported[name];
    if (value !== required[name]) console.log(`${name} of quorate${entry} differs`);
    if (typeof value === "function" && String(value).startsWith("class") && value.name !== name)
      console.log(`${name} is called ${value.name}`);
  }
}

await using server = await startServer();
await using client = connect({ endpoints: [server.endpoint] });
const others = [server.client(), new Etcd3({ hosts: server.endpoint }).client];
console.log(client.constructor.name, ...others.map((other) => other instanceof client.constructor));
