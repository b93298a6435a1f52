/** A process that is no member yet refuses its clients with a status whose details have the reason as a google.rpc.ErrorInfo. */

export const errorInfoType = "type.googleapis.com/google.rpc.ErrorInfo";
export const waitingDomain = "start.quorate";

/** `code` is one of those in core/start/reasons.ts. */
export type WaitingReason = Readonly<Record<"code" | "name" | "text" | "advice", string>>;
