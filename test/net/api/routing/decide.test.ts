/** The decision for a call. If this fails, a call circles between members, or a client with one endpoint fails. */
import { expect, test } from "vitest";
import { decide, type Routes } from "../../../../src/net/api/routing/policy.js";

const none: Routes = { serve: false, forward: false, redirect: false };

test.each<[string, Partial<Routes>, boolean, string]>([
  [
    "a member that reaches a healthy one forwards",
    { serve: true, forward: true, redirect: true },
    false,
    "forward",
  ],
  ["a member that reaches none redirects", { serve: true, redirect: true }, false, "redirect"],
  ["a client that would fail after a redirect waits", { serve: true }, false, "serve"],
  ["a forwarded call makes no second hop", { serve: true, forward: true, redirect: true }, true, "serve"],
  ["a standby redirects every client", {}, false, "redirect"],
  ["a standby hands a forwarded write back", { forward: true }, true, "redirect"],
])("%s", (_, routes, isForwarded, route) => {
  expect(decide({ ...none, ...routes }, { isForwarded })).toBe(route);
});
