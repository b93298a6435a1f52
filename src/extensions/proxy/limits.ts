/** Bounds of `grpc-proxy`, each with its reason. */
export const proxyLimits = {
  /** A call of `etcd grpc-proxy` waits this long for a connection to a member, ms; the dial timeout of etcd's. */
  connectWaitMs: 5_000,
  /** Time limit of the proxy for one attempt to connect to a member, ms. */
  connectMs: 2_000,
  /** Pause of the proxy after it has found no member, ms. */
  reconnectPauseMs: 200,
  /** Time limit for the read of the proxy's /health, ms; etcd's value. */
  healthMs: 1_000,
  /** Time limit of the proxy's other own calls, ms. */
  ownCallMs: 5_000,
  /** Pause after the proxy has failed to register, ms; etcd's value. */
  registerPauseMs: 1_000,
  /** How often the proxy sends a call whose repetition is harmless. Each member of a usual cluster may go away once. */
  attemptsMax: 5,
} as const;
