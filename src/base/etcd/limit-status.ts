/** A member refuses a request above a limit of `quorate limit` with a status whose details have the kind of limit as a google.rpc.ErrorInfo. */

export const limitDomain = "limits.quorate";

/** The `reason` of that detail: too many requests a second, or too many keys or bytes. */
export type LimitReason = "RATE_LIMIT" | "USAGE_LIMIT";
