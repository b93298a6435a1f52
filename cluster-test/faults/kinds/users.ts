/** Passwords and keys of tokens that change. Tokens themselves expire within seconds, without a fault. */
import { allMembers, type FaultKind } from "./kind.js";
import { restartOneByOne } from "./restarts.js";

export const changePasswords: FaultKind = {
  name: "change-passwords",
  withEtcd: true,
  needs: "users",
  // Of two changes at the same time, the first could be applied last.
  isRare: true,
  draw: () => ({}),
  async begin(_, { cluster, users }) {
    await using client = cluster.connect();
    await users!.changePasswords(client);
    return undefined;
  },
};

/** A member reads the key at its start. Meanwhile the members refuse the tokens of each other. */
export const exchangeTokenKey: FaultKind = {
  name: "exchange-token-key",
  needs: "signedTokens",
  draw: allMembers,
  async begin(_, { cluster, users }) {
    await users!.exchangeKey();
    await restartOneByOne(
      cluster,
      cluster.endpoints.map((_, at) => at),
    );
    return undefined;
  },
};
