/** Continues the watches of a stream at another member, which confirms each of them although the client has them already. */
import type { WatchRequest } from "../../../core/mvcc/watch/codec.js";
import type { WatchCreate } from "../../../core/mvcc/watch/watch.js";
import { WatchResponse } from "../../../gen/etcdserver.js";
import { RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { Handover } from "./streams.js";

export function watchHandover(creates: readonly WatchCreate[]): Handover<WatchRequest> {
  // A member answers the requests of a stream in their order, so these come before those that the client waits for.
  let unconfirmed = creates.length;
  return {
    requests: creates.map((create) => ({ kind: "create", create })),
    isNews: (response) => {
      if (unconfirmed === 0) return true;
      const { created, canceled, cancelReason } = WatchResponse.decode(response);
      if (!created) return true;
      // The token may have expired. The client logs in again when it opens the next stream.
      if (canceled)
        throw new RpcStatus(StatusCode.Unavailable, `etcdserver: a watch could not move: ${cancelReason}`);
      unconfirmed--;
      return false;
    },
  };
}
