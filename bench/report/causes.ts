/** Why a row of the wide table is slower than in etcd, by its id. A cause is shown only beside a ratio above 1. */
export const causes: Readonly<Record<string, string>> = {
  "resident-empty": "Node.js has a fixed cost in memory.",
};
