/** The checked settings of a member. build-config.ts makes them from the flags, and says what they mean. Times are in milliseconds. */
import type { buildServerConfig } from "./build-config.js";
import type { buildTls } from "./build-tls.js";

export type ServerConfig = Readonly<ReturnType<typeof buildServerConfig>>;
export type DiscoveryConfig = NonNullable<ServerConfig["bootstrap"]["discovery"]>;
/** Files and rules for TLS. */
export type TlsConfig = Readonly<ReturnType<typeof buildTls>>;
