/** If these fail, sizes differ from etcdctl's, or a time is shown as 60 of something. */
import { expect, test } from "vitest";
import { bytesText, durationText } from "../../src/base/text/quantities.js";

test.each([
  [0n, "0 B"],
  [9n, "9 B"],
  [2.4, "2 B"],
  [999n, "999 B"],
  [1_000n, "1.0 kB"],
  [20_480n, "20 kB"],
  [24_576n, "25 kB"],
  [36_864n, "37 kB"],
  [2_147_483_648n, "2.1 GB"],
  [2n ** 64n - 1n, "18 EB"],
])("%d bytes are %s", (size, text) => {
  expect(bytesText(size)).toBe(text);
});

test.each([
  [-1, "0 s"],
  [0.423, "0.42 ms"],
  [42.3, "42 ms"],
  [999.6, "1 s"],
  [4_230, "4.2 s"],
  [59_400, "59 s"],
  [59_600, "1 min"],
  [598_000, "9 min 58 s"],
  [3_599_600, "1 h"],
  [18_720_000, "5 h 12 min"],
  [172_790_000, "2 days"],
  [365 * 86_400_000, "365 days"],
])("%d ms are %s", (ms, text) => {
  expect(durationText(ms)).toBe(text);
});
