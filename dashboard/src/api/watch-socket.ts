/** A stream of watches on a WebSocket, which can send further requests, and needs none of the browser's six connections to a member. */
import type { WatchResponse } from "../../../src/gen/etcdserver.js";
import { connection, endpointSignal } from "./connection.js";
import { resultIn } from "./gateway.js";
import { GatewayError, noAnswer } from "./gateway-error.js";
import { decodeAnswer, encodeRequest, type RequestOf } from "./messages.js";
import { defaultTimeoutMs } from "./requests.js";
import { sessionToken } from "./session.js";

export interface WatchSocket {
  /** Does nothing before the first response, and after the end. */
  send(request: RequestOf<"watch">): void;
  /** Ends the stream without a call of `onEnd`. */
  close(): void;
}

interface WatchListener {
  onResponse(response: WatchResponse): void;
  /** Called once, if the stream fails, its first response is late, or its member is silent. */
  onEnd(error: GatewayError): void;
}

export function openWatchSocket(first: RequestOf<"watch">, listener: WatchListener): WatchSocket {
  const token = sessionToken();
  const origin = connection.value.endpoint || location.origin;
  // A page cannot set the headers of a WebSocket.
  const socket = new WebSocket(
    `${origin.replace("http", "ws")}/v3/watch`,
    token === undefined ? [] : ["Bearer", token],
  );
  const closed = new AbortController();
  const whileOpen = { signal: closed.signal };
  const send = (request: RequestOf<"watch">): void => {
    if (socket.readyState === WebSocket.OPEN) socket.send(encodeRequest(request));
  };
  const close = (): void => {
    clearTimeout(deadline);
    closed.abort();
    socket.close();
  };
  const end = (error: GatewayError): void => {
    close();
    listener.onEnd(error);
  };
  const cut = (): void => end(new GatewayError("the member does not answer", noAnswer));
  const take = ({ data }: MessageEvent<string>): void => {
    clearTimeout(deadline);
    try {
      listener.onResponse(decodeAnswer("watch", resultIn(data)));
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
      end(error);
    }
  };
  const deadline = setTimeout(cut, defaultTimeoutMs);
  endpointSignal().addEventListener("abort", cut, whileOpen);
  socket.addEventListener("open", () => send(first), whileOpen);
  socket.addEventListener("message", take, whileOpen);
  socket.addEventListener("close", cut, whileOpen);
  return { send, close };
}
