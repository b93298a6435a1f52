import { finish } from "../../../../src/base/async/steps.js";
import { messagesOf } from "../../../../src/net/api/json/messages.js";
import { readMessage } from "../../../../src/net/api/json/read-message.js";
import { everyJsonPath } from "../every-method.js";

/** Returns a request, `kv/put` for example, as an encoded message. */
export function requestBytes(path: string, json: string): Uint8Array {
  return finish(readMessage(messagesOf(everyJsonPath.get(`/v3/${path}`)!).input, json));
}
