/** What all actors of a run share. */
import { QuorateClient } from "../../../src/client/client.js";
import { GrpcConnection } from "../../../src/client/connection/grpc-connection.js";
import { QuorateClientError } from "../../../src/client/index.js";
import type { SiteName } from "../sites/link.js";
import type { World } from "../sites/world.js";
import type { Promised } from "./findings.js";
import type { Journal } from "./journal.js";
import type { Meter } from "./meter.js";
import type { LibraryOptions } from "./options.js";
import { dialFrom } from "./transport.js";

export interface Ground {
  readonly world: World;
  readonly options: LibraryOptions;
  readonly journal: Journal;
  /** All that `clientIn` has made. */
  readonly clients: QuorateClient[];
  /** A promise is broken, which ends the run. */
  readonly broken: (promise: Promised, text: string) => void;
}

/** The programs of one subject, with their judge. */
export interface Programs {
  start(): void;
  /** They begin nothing new. */
  stop(): void;
  /** All faults are over. Resolves after the last checks. */
  finish(): Promise<void>;
}

/** A client in this site. It knows the members of each cluster that may accept writes. */
export function clientIn(site: SiteName, { world, options, clients }: Ground, meter?: Meter): QuorateClient {
  const { a, b } = world.clusters;
  const endpoints = options.faults.includes("change") ? [...a.urls, ...b.urls] : a.urls;
  const dial = dialFrom(site, world.wires, { isEtcd: options.faults.includes("etcd"), meter });
  const client = new QuorateClient(new GrpcConnection({ endpoints, learnEndpoints: false }, dial), endpoints);
  clients.push(client);
  return client;
}

/** All keys that the writers change begin with it. */
export const copied = "c/";

/** Repeats a call until a member answers. */
export async function untilAnswered<Answer>(world: World, call: () => Promise<Answer>): Promise<Answer> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof QuorateClientError)) throw error;
      await world.pause(200_000);
    }
  }
}
