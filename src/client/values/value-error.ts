import { brandErrors } from "../error-brand.js";
import { GrpcCode, QuorateClientError } from "../errors.js";
import { SchemaError, type SchemaIssue } from "./standard-schema.js";

/** A value does not fit its codec. The code is InvalidArgument, `cause` is what the codec threw, and nothing was written. */
export class ValueError extends QuorateClientError {
  static {
    brandErrors(ValueError, "ValueError");
  }

  /** All that a schema finds wrong. Empty for other codecs. */
  readonly issues: readonly SchemaIssue[];

  constructor(
    readonly key: string,
    action: "read" | "written",
    cause: unknown,
  ) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const message = `the value of ${JSON.stringify(key)} cannot be ${action}: ${reason}`;
    super(GrpcCode.InvalidArgument, message, false, undefined, cause);
    this.issues = cause instanceof SchemaError ? cause.issues : [];
  }
}
