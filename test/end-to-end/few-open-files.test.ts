/** A member that may open few files. If this fails, clients stop it by leaving connections open. */
import { expect, test } from "vitest";
import { postJson } from "../support/clients/http-post.js";
import { RawPeer } from "../support/network/grpc-server.js";
import { TestProcess } from "../support/processes/child-process.js";
import { memberArgs, planCluster, RunningMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";

test("300 idle connections leave a member with 256 open files enough of them to write", async () => {
  const binary = requireOurBinary();
  const { members, directory } = await planCluster(1);
  const args = [
    "-c",
    'ulimit -n 256 && exec "$0" "$@"',
    binary.path,
    ...memberArgs(binary, members[0]!, members),
  ];
  const member = new RunningMember(members[0]!, new TestProcess("/bin/sh", args));
  const idle: RawPeer[] = [];
  try {
    await member.healthy();
    for (let count = 0; count < 300; count++) {
      const peer = await RawPeer.connect(members[0]!.clientPort);
      peer.send(Buffer.from("GET /version HTTP/1.1\r\nHost: a\r\n\r\n"));
      idle.push(peer);
    }
    // Enough bytes for new segments of the log and new files of the store.
    const value = Buffer.alloc(1_000_000).toString("base64");
    for (let count = 0; count < 20; count++) {
      const { status } = await postJson(member.url("/v3/kv/put"), { key: "Zm9v", value });
      expect(status).toBe(200);
    }
  } finally {
    for (const peer of idle) peer.destroy();
    await member.process.kill();
    await directory.remove();
  }
});
