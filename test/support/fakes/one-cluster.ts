import type { Gate, IdentityChecks } from "../../../src/member/contract.js";

/** For a fake member whose peers all belong to its cluster. */
export const oneCluster: IdentityChecks = {
  data: "empty",
  stopReason: undefined,
  checkServing() {},
  onChange: () => () => {},
  conflicts: () => [],
};

/** For a fake member that has caught up. */
export const openGate: Gate = {
  admits: () => true,
  pass: async () => {},
  refusal: undefined,
  knowsPermissions: true,
  closeWhile: () => () => {},
  onChange() {},
  authEpoch: 0,
  awaitsUsers: false,
  onAuthChange() {},
};
