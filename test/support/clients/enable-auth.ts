import type { QuorateClient } from "../../../src/client/index.js";

/** Adds the user root with the role root, and turns authentication on. */
export async function enableRoot(auth: QuorateClient["auth"], password: string): Promise<void> {
  await auth.userAdd("root", { password });
  await auth.userGrantRole("root", "root");
  await auth.enable();
}
