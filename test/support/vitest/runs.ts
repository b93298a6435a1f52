/** How often a random test tries something: `long` times in `npm run test:long`, and a quarter of it in `npm test`. */
export function runs(long: number): number {
  return process.env.QUORATE_LONG_TESTS === undefined ? Math.ceil(long / 4) : long;
}
