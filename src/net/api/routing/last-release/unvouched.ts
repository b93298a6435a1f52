/** Members of 0.2.0 and 0.2.1 hand a forwarded call back with this text, and without a status detail. */
export function saysUnvouched(message: string): boolean {
  return /^etcdserver: a \w+ cannot forward /.test(message);
}
