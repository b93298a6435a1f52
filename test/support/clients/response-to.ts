import type { ClientRequest, IncomingMessage } from "node:http";

/** Resolves with the response's head. Unlike `once`, it keeps its error listener, because a request also reports a broken body. */
export function responseTo(request: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => request.once("response", resolve).on("error", reject));
}
