/** The body of a FleetLock request: `{"client_params":{"id":"…","group":"…"}}`. */
import { rebootLimits } from "../limits.js";

export interface ClientIdentity {
  readonly id: string;
  readonly group: string;
}

/** The kinds are those of airlock. */
interface IdentityProblem {
  readonly kind: "decode_error" | "invalid_client_identity";
  readonly text: string;
}

const groupName = /^[a-zA-Z0-9.-]+$/;

/** Half of a character has no UTF-8 bytes, so no key can contain it. */
export function isMachineName(id: string): boolean {
  return id !== "" && id.length <= rebootLimits.nameCharactersMax && id.isWellFormed();
}

export function readIdentity(body: string): ClientIdentity | IdentityProblem {
  let parsed: unknown;
  try {
    parsed = JSON.parse(body);
  } catch {
    return { kind: "decode_error", text: "the body is no JSON" };
  }
  const { id, group } = Object(Object(parsed).client_params) as Readonly<Record<string, unknown>>;
  const invalid = (text: string): IdentityProblem => ({ kind: "invalid_client_identity", text });
  if (typeof id !== "string" || id === "") return invalid("empty client ID");
  if (typeof group !== "string" || group === "") return invalid("empty client group");
  if (!isMachineName(id)) return invalid("the client ID is invalid");
  if (group.length > rebootLimits.nameCharactersMax || !groupName.test(group))
    return invalid(`the group ${JSON.stringify(group.slice(0, 40))} must match ${groupName.source}`);
  return { id, group };
}
