import type { IdentityChecks } from "../../src/member/contract.js";

/** For a fake member whose peers all belong to its cluster. */
export const oneCluster: IdentityChecks = {
  stopReason: undefined,
  checkServing() {},
  onChange: () => () => {},
  conflicts: () => [],
};
