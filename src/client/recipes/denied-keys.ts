/** A server's refusal names no key, and a recipe's user does not know which keys it has. */
import { AuthError, isDenied, type QuorateClientError } from "../errors.js";

/** Errors: those of `call`. A refusal keeps its code and the start of its text. */
export async function namingKeys<Result>(
  access: "read" | "write" | "read and write",
  keys: readonly string[],
  call: Promise<Result>,
): Promise<Result> {
  try {
    return await call;
  } catch (error) {
    if (!isDenied(error)) throw error;
    const { code, message, endpoint } = error as QuorateClientError;
    const text = `${message}: the user needs to ${access} ${keys.join(" and ")}`;
    throw new AuthError(code, text, endpoint, "permission-denied");
  }
}
