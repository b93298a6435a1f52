/** Run by vitest, with `import`. */
import { QuorateClientError } from "quorate/client";
import { startServer } from "quorate/testing";
import { expect, test } from "vitest";

test("a server", async () => {
  const server = await startServer();
  const client = server.client();
  await client.kv.put("a", "1");
  await expect(client.kv.get("a", { revision: 99 })).rejects.toBeInstanceOf(QuorateClientError);
  await server.stop();
});
