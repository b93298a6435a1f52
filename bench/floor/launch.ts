import { join } from "node:path";
import { etcdVersion } from "../../src/base/etcd/version.js";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import type { Launch } from "../harness/servers.js";

const path = join(repositoryRoot, "bench/floor/floor.ts");

// The version selects the flags that a member gets.
export const floorLaunch: Launch = {
  binary: { path, version: etcdVersion, ours: false },
  command: "node",
  firstArgs: [path],
};
