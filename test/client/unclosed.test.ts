/** If this fails, scripts that do not close their client hang after their last line. */

import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { RangeResponse } from "../../src/gen/etcdserver.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { startFakeServer } from "./fake-server.js";

test("a program ends after its calls, though it has not closed its client", async () => {
  const server = await startFakeServer({ range: () => newMessage(RangeResponse, { count: 3n }) });
  const script = `
    const { connect } = await import(${JSON.stringify(join(repositoryRoot, "dist/client/index.js"))});
    const client = connect({ endpoints: ["${server.endpoint}"] });
    console.log(String((await client.kv.get("k")).count));`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", script]);
  expect(stdout).toBe("3\n");
  server.stop();
});
