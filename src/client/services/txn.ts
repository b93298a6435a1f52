/** A builder for transactions: if these conditions hold, then do this, else do that. */
import type { Compare, RequestOp, TxnRequest, TxnResponse } from "../../gen/etcdserver.js";
import type { CallOptions } from "../options.js";

/** Sends a complete transaction. */
type CommitTxn = (request: TxnRequest, options: CallOptions) => Promise<TxnResponse>;

/**
 * A transaction. Each part may be called several times; the conditions or operations add up. Nothing is sent
 * before `commit`.
 *
 *     await client.txn().if(compare("k", "version", "=", 0)).then(put("k", "v")).else(get("k")).commit();
 *
 * By default the server accepts 128 conditions and 128 operations in each branch, nested transactions
 * included (--max-txn-ops).
 */
export class TxnBuilder {
  private readonly compares: Compare[] = [];
  private readonly success: RequestOp[] = [];
  private readonly failure: RequestOp[] = [];

  constructor(private readonly send: CommitTxn) {}

  /** Adds conditions. The transaction succeeds if all of them hold, or if there are none. */
  if(...compares: readonly Compare[]): this {
    for (const one of compares) this.compares.push(one);
    return this;
  }

  /** Adds operations to execute if all conditions hold. */
  // biome-ignore lint/suspicious/noThenProperty: the word of etcd's own clients; awaiting a builder is refused below.
  then(...operations: readonly RequestOp[]): this {
    if (operations.some((operation) => typeof operation === "function")) {
      throw new TypeError("a transaction was awaited before it was committed: end it with .commit()");
    }
    for (const operation of operations) this.success.push(operation);
    return this;
  }

  /** Adds operations to execute if a condition does not hold. */
  else(...operations: readonly RequestOp[]): this {
    for (const operation of operations) this.failure.push(operation);
    return this;
  }

  /** Returns this transaction as an operation of another transaction. */
  asOperation(): RequestOp {
    return { request: { $case: "requestTxn", value: this.request() } };
  }

  /**
   * Sends the transaction. In the response, `succeeded` is true if all conditions held, and `responses` has
   * one entry per executed operation. The client never sends it twice; after an error, see
   * `QuorateClientError.mayHaveBeenApplied`.
   */
  commit(options: CallOptions = {}): Promise<TxnResponse> {
    return this.send(this.request(), options);
  }

  private request(): TxnRequest {
    return { compare: [...this.compares], success: [...this.success], failure: [...this.failure] };
  }
}
