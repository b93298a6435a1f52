/** If this fails, a client is denied a call that its own member could have served, or a real denial is ignored. */
import { expect, test } from "vitest";
import { RpcStatus, StatusCode } from "../../../../src/http2/rpc.js";
import { isUnvouched, unvouchedError } from "../../../../src/net/api/routing/forwarded.js";

const denial = (text: string, details?: Uint8Array) =>
  new RpcStatus(StatusCode.PermissionDenied, text, details);

test("a call that is handed back is recognised by its status detail, whatever the text", () => {
  expect(isUnvouched(unvouchedError("proxy" as "member", "it has proof"))).toBe(true);
  expect(isUnvouched(denial("etcdserver: permission denied"))).toBe(false);
  expect(isUnvouched(denial(unvouchedError("member", "it has proof").message))).toBe(false);
  expect(isUnvouched(denial(unvouchedError("member", "it has proof").message, Uint8Array.of(8, 7)))).toBe(
    false,
  );
});
