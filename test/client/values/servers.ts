import { describe } from "vitest";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { etcdVersion, startEtcd } from "../real-etcd.js";

export interface Server {
  readonly endpoint: string;
  stop(): Promise<void>;
}

/** Declares the same tests for quorate and for etcd, with one server and one client for all of them. */
export function withEachServer(declare: (client: QuorateClient, server: Server) => void): void {
  const suite = (start: () => Promise<Server>) => () => {
    const server = forAllTests(start, "stop");
    declare(
      forAllTests(() => connect({ endpoints: [server.endpoint] }), "close"),
      server,
    );
  };
  describe("quorate", suite(startServer));
  describe.skipIf(etcdVersion === undefined)("etcd, if it is installed", suite(startEtcd));
}
