/** A client offers one member more than the cluster can serve, without waiting for answers. */
import { compare, put, type QuorateClient } from "../../../src/client/index.js";
import { atRate } from "../../clients/open-loop.js";
import { unlessRefused } from "./calls.js";
import { anyMember, type FaultKind, type OfMember } from "./kind.js";

const perSecond = 5_000;
const options = { timeoutMs: 1_000 };
const key = "flood";
const value = Buffer.alloc(4_000);

export const flood: FaultKind<OfMember> = {
  name: "flood",
  isRare: true,
  draw: anyMember,
  async begin({ member }, { cluster }) {
    const client = cluster.connectTo(member);
    const over = new AbortController();
    const offering = atRate(
      perSecond,
      over.signal,
      (number) => void unlessRefused(() => call(client, number)),
    );
    return async () => {
      over.abort();
      await offering;
      await client.close();
    };
  },
};

/** Three of four calls are writes. They pass through the log, but their condition fails, so that the small disks do not fill. */
function call({ kv }: QuorateClient, number: number): Promise<unknown> {
  if (number % 4 === 0) return kv.get(key, options);
  return kv
    .txn()
    .if(compare(key, "mod", ">", 0))
    .then(put(key, value))
    .commit(options);
}
