/** Gives each connection of a client its account in the memory budget (base/memory-budget.ts). */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import {
  clientMemory,
  type MemoryAccount,
  MemoryUse,
  Reservation,
  unlimitedAccount,
} from "../base/memory-budget.js";
import { http2Limits } from "./limits.js";
import { respondError } from "./respond.js";
import type { HttpHandler } from "./server-contract.js";

const accounts = new WeakMap<object, MemoryAccount>();

/** The account of a socket; the unlimited one if it is not a client's. */
export function accountOf(socket: object): MemoryAccount {
  return accounts.get(socket) ?? unlimitedAccount;
}

/** Returns false if the budget has no room for another connection. `evict` must close the socket. */
export function openAccount(socket: Socket, evict: (reason: string) => void): boolean {
  const account = clientMemory.open(evict);
  const bytes = "encrypted" in socket ? http2Limits.tlsConnectionBytes : http2Limits.connectionBytes;
  if (socket.destroyed || !account.admits(bytes)) {
    account.close();
    return false;
  }
  accounts.set(socket, account);
  account.charge(MemoryUse.Requests, bytes);
  socket.once("close", () => {
    account.release(MemoryUse.Requests, bytes);
    account.close();
  });
  return true;
}

interface Http1State {
  /** Of requests that are not answered yet. */
  readonly running: Set<ServerResponse>;
  /** `bytesRead` of the socket when it last had a request. */
  readBytes: number;
  readonly incompleteHead: Reservation;
}

/** Charges the heads of HTTP/1.1 requests, which may have a megabyte each. */
export class Http1Heads {
  private readonly sockets = new Map<Socket, Http1State>();

  watch(socket: Socket): void {
    const incompleteHead = new Reservation(accountOf(socket), MemoryUse.Requests);
    const state = { running: new Set<ServerResponse>(), readBytes: 0, incompleteHead };
    this.sockets.set(socket, state);
    socket.once("close", () => {
      this.sockets.delete(socket);
      incompleteHead.release();
      // Node.js does not close a response that waits behind another one, so its handler would run for ever.
      for (const response of state.running) if (response.socket === null) response.destroy().emit("close");
    });
  }

  /** Passes a request to `handler`, or answers 429 if the budget has no room for it. */
  serve(request: IncomingMessage, response: ServerResponse, handler: HttpHandler): void {
    const { socket, rawHeaders, url = "" } = request;
    const state = this.sockets.get(socket);
    if (state !== undefined) {
      const account = accountOf(socket);
      state.incompleteHead.release();
      let bytes = http2Limits.httpRequestBytes + url.length;
      for (const text of rawHeaders) bytes += text.length + http2Limits.headerFieldBytes;
      if (!account.admits(bytes)) {
        response.setHeader("Connection", "close");
        respondError(response, 429, account.refuse());
        return;
      }
      account.charge(MemoryUse.Requests, bytes);
      state.running.add(response);
      response.once("close", () => {
        account.release(MemoryUse.Requests, bytes);
        state.running.delete(response);
        state.readBytes = socket.bytesRead;
      });
    }
    handler(request, response);
  }

  /** Node.js does not report a head before its end. What a connection without a request has read belongs to one. */
  sweep(): void {
    for (const [socket, { running, readBytes, incompleteHead }] of this.sockets) {
      if (running.size === 0)
        incompleteHead.force(Math.min(socket.bytesRead - readBytes, http2Limits.http1HeadBytesMax));
    }
  }
}
