/** Resolves with true as soon as one of `checks` does, so one that hangs holds up nobody. A check that rejects counts as false. */
export function anyResolvesTrue(checks: readonly Promise<boolean>[]): Promise<boolean> {
  const matches = checks.map(async (check) => (await check) || Promise.reject());
  return Promise.any(matches).catch(() => false);
}
