/** Asks a cluster whether it still has the history that a client has seen. An etcd answers Unimplemented. */
import { TimelinesDefinition } from "../../gen/timeline.js";
import type { IntegerLike } from "../bytes.js";
import type { Connection } from "../connection/connection.js";
import type { CallOptions } from "../options.js";
import type { TimelineCheckResponse } from "../responses.js";
import { serviceMethod } from "./service-method.js";

const checkMethod = serviceMethod(TimelinesDefinition, "timelineCheck", "read");

export interface TimelinePosition {
  /** The timeline's id, from an earlier answer. */
  readonly timeline: string;
  /** The newest revision that the client has seen on it. */
  readonly revision: IntegerLike;
}

/** Available as `client.timelines`. */
export class Timelines {
  constructor(private readonly connection: Connection) {}

  /** Returns the id of the current timeline, and as `verdict` whether `position` is part of the store's history. Linearizable. */
  check(position?: TimelinePosition, options: CallOptions = {}): Promise<TimelineCheckResponse> {
    const request = { timeline: position?.timeline ?? "", revision: BigInt(position?.revision ?? 0) };
    return this.connection.unary(checkMethod, request, options);
  }
}
