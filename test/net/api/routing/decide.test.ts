/** The decision for a call. If this fails, a write is applied twice, a call circles between members, or a client with one endpoint fails. */
import { expect, test } from "vitest";
import {
  type CallFacts,
  decide,
  degradedObstacle,
  type Obstacle,
} from "../../../../src/net/api/routing/decide.js";

const put: CallFacts = { need: "primary", isForwarded: false, mayHaveEffect: false, followsRedirects: true };
const [lagging, cutOff] = [degradedObstacle(true), degradedObstacle(false)];
const standby: Obstacle = { blocks: ["primary"], tolerates: [], canForward: false };

test.each<[string, Obstacle | undefined, Partial<CallFacts>, string]>([
  ["a healthy member serves", undefined, {}, "serve"],
  ["a member that reaches a healthy one forwards", lagging, { followsRedirects: false }, "forward"],
  ["a member that reaches none redirects", cutOff, {}, "redirect"],
  ["a client that would fail after a redirect waits", cutOff, { followsRedirects: false }, "serve"],
  ["serializable reads are answered", cutOff, { need: "copy" }, "serve"],
  ["the status is that of this member", lagging, { need: "member" }, "serve"],
  ["a forwarded call makes no second hop", lagging, { isForwarded: true }, "serve"],
  ["a proposed write is not forwarded", lagging, { mayHaveEffect: true }, "serve"],
  ["a proposed write is not redirected", cutOff, { mayHaveEffect: true }, "serve"],
  ["a standby redirects every client", standby, { followsRedirects: false }, "redirect"],
  [
    "a standby hands a forwarded write back",
    { ...standby, canForward: true },
    { isForwarded: true },
    "redirect",
  ],
])("%s", (_, obstacle, facts, route) => {
  expect(decide(obstacle, { ...put, ...facts })).toBe(route);
});
