/**
 * When we ping, when we close the connection, and how many pings of the peer are too many (gRPC proposals A8 and A9).
 */
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { GrpcChannel } from "../../src/http2/client/client.js";
import { Keepalive, type OutageTolerance } from "../../src/http2/connection/keepalive.js";
import { frame } from "../support/network/grpc-server.js";
import { listenOnLoopback } from "../support/network/ports.js";

const hourMs = 3_600_000;

function server(peerPingMinMs: number | undefined = 5_000): Keepalive {
  return new Keepalive({ intervalMs: 1_000, timeoutMs: 200, peerPingMinMs }, 0);
}

describe("our own pings", () => {
  test("a ping after the interval of silence, and the end of the connection after the timeout", () => {
    const keepalive = server();
    expect([999, 1_000, 1_100, 1_199, 1_200].map((ms) => keepalive.sweep(ms))).toEqual([
      "none",
      "ping",
      "none",
      "none",
      "close",
    ]);
  });

  test("anything received restarts the interval, even a late answer", () => {
    const keepalive = server();
    keepalive.noteHeard();
    expect(keepalive.sweep(900)).toBe("none");
    expect(keepalive.sweep(1_899)).toBe("none");
    expect(keepalive.sweep(1_900)).toBe("ping");
    keepalive.noteHeard();
    expect(keepalive.sweep(2_100)).toBe("none");
    expect(keepalive.sweep(3_099)).toBe("none");
    expect(keepalive.sweep(3_100)).toBe("ping");
  });

  test("an answer is overdue after a third of the timeout, until anything is received", () => {
    const keepalive = server();
    const isOverdueAt = (ms: number): boolean => keepalive.sweep(ms) !== "close" && keepalive.isOverdue;
    expect([1_000, 1_060, 1_070].map(isOverdueAt)).toEqual([false, false, true]);
    keepalive.noteHeard();
    expect(keepalive.isOverdue).toBe(false);
  });

  test.each([
    [undefined, false, "none"],
    [{ lingerMs: 1 }, false, "close"],
    [{ lingerMs: 1 }, true, "none"],
  ])(
    "with acrossCuts %j, a ping of the peer (after an answer: %s) leads to: %s",
    (acrossCuts, answers, action) => {
      const keepalive = new Keepalive(
        { intervalMs: 1_000, timeoutMs: 200, peerPingMinMs: undefined, acrossCuts },
        0,
      );
      keepalive.sweep(1_000);
      keepalive.noteHeard();
      if (answers) keepalive.notePingAnswered();
      keepalive.peerPing(1, 1_100);
      expect(keepalive.sweep(1_200)).toBe(action);
    },
  );

  test("across cuts, the socket of a connection that has timed out stays open for longer", async () => {
    const sockets: Socket[] = [];
    const silent = createServer({ pauseOnConnect: true }, (socket) => {
      sockets.push(socket);
      socket.write(frame(0x4, 0, 0));
    });
    const port = await listenOnLoopback(silent);
    onTestFinished(() => {
      silent.close();
      for (const socket of sockets) socket.destroy();
    });
    const address = { host: "127.0.0.1", port };
    const timedOut = async (more: { readonly acrossCuts?: OutageTolerance }): Promise<Socket> => {
      const socket = connect(address);
      sockets.push(socket);
      const times = { connectTimeoutMs: hourMs, keepaliveIntervalMs: 1, keepaliveTimeoutMs: 1 };
      const channel = new GrpcChannel(
        { ...address, ...times, ...more, tls: undefined, receiveBytesMax: 1 },
        socket,
      );
      const unanswered = channel.unary("/test.Test/Echo", Buffer.alloc(0), {
        timeoutMs: undefined,
        metadata: {},
      });
      await expect(unanswered).rejects.toThrow("the connection was lost");
      return socket;
    };
    const lingering = await timedOut({ acrossCuts: { lingerMs: hourMs } });
    await once(await timedOut({}), "close");
    expect([lingering.writableEnded, lingering.destroyed]).toEqual([true, false]);
  });
});

describe("the peer's pings", () => {
  const ping = (keepalive: Keepalive, streams: number, ...timesMs: readonly number[]): void => {
    for (const timeMs of timesMs) keepalive.peerPing(streams, timeMs);
  };

  test("the third early ping ends the connection", () => {
    const keepalive = server();
    ping(keepalive, 1, 0, 4_999, 9_998);
    expect(() => ping(keepalive, 1, 14_997)).toThrow("too_many_pings");
  });

  test("pings that keep the interval are always allowed", () => {
    const keepalive = server();
    for (let count = 0; count < 100; count++) ping(keepalive, 1, count * 5_000);
  });

  test("sending anything in between resets the strikes", () => {
    const keepalive = server();
    for (let count = 0; count < 100; count++) {
      ping(keepalive, 1, count * 10, count * 10 + 1, count * 10 + 2);
      keepalive.noteSent();
    }
  });

  test("without streams, two hours must pass between pings", () => {
    const patient = server();
    ping(patient, 0, 0, 2 * hourMs, 4 * hourMs, 6 * hourMs, 8 * hourMs);
    const hasty = server();
    ping(hasty, 0, 0, hourMs, 2 * hourMs);
    expect(() => ping(hasty, 0, 3 * hourMs)).toThrow("too_many_pings");
  });

  test("a client accepts any number of pings", () => {
    const client = new Keepalive({ intervalMs: 1_000, timeoutMs: 200, peerPingMinMs: undefined }, 0);
    for (let count = 0; count < 100; count++) ping(client, 0, count);
  });
});

test("time in which this process was starved does not count against the peer", () => {
  const starved = new Keepalive({ intervalMs: 1_000, timeoutMs: 3_000, peerPingMinMs: undefined }, 0);
  expect([5_000, 10_000, 15_000, 20_000].map((ms) => starved.sweep(ms))).toEqual([
    "ping",
    "none",
    "none",
    "close",
  ]);
});
