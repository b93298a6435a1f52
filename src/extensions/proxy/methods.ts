/** The services of the proxy: those of a member. */
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import { fileDescriptors } from "../../gen/descriptors.js";
import type { RpcMethod } from "../../http2/rpc.js";
import type { ClusterLink } from "../../net/api/routing/cluster-link.js";
import { forwardedMethod } from "./forward.js";
import { Namespace } from "./namespace.js";
import { watchMethod } from "./watch/watch-call.js";
import { WatchHub } from "./watch/watch-hub.js";

interface ProxyDeps {
  readonly link: ClusterLink;
  readonly registry: MetricRegistry;
}

/**
 * `prefix`: all keys of clients begin with it, and they do not see it; empty: none. `own`: methods that the proxy answers itself.
 */
export function proxyMethods(
  prefix: Uint8Array,
  own: readonly RpcMethod[],
  { link, registry }: ProxyDeps,
): readonly RpcMethod[] {
  const namespace = prefix.length === 0 ? undefined : new Namespace(prefix);
  const watches = namespace?.translation("/etcdserverpb.Watch/Watch");
  const answered = [...own, watchMethod(new WatchHub({ link, watches, registry }), watches)];
  const others = fileDescriptors
    .flatMap(({ methods }) => methods)
    .filter(({ path }) => answered.every((method) => method.path !== path));
  return [
    ...answered,
    ...others.map((method) => forwardedMethod(method, link, namespace?.translation(method.path))),
  ];
}
