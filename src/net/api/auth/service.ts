/**
 * The Auth service. Every call is an entry of the log, reads too, so all members agree on the state that it sees. Passwords
 * are hashed and checked here, by the member that is asked; the log has hashes only.
 */
import { createHash } from "node:crypto";
import { base64Text, isBase64, utf8Bytes, utf8Text } from "../../../base/bytes.js";
import { storeError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import type { LogFields, Logger } from "../../../base/logger.js";
import { checkRoleGet, checkUserGet, GrantEntry } from "../../../core/apply/auth-requests.js";
import { RequestField } from "../../../core/apply/raft-request.js";
import type { ResultOf } from "../../../core/apply/result.js";
import { noPasswordHash, rootName } from "../../../core/auth/auth-store.js";
import type { Caller } from "../../../core/auth/caller.js";
import type { User } from "../../../core/auth/records.js";
import { Permission_Type } from "../../../gen/auth.js";
import { AuthDefinition, InternalAuthenticateRequest, type ResponseHeader } from "../../../gen/etcdserver.js";
import type {
  CallName,
  GeneratedMessage,
  RequestOf,
  ResponseOf,
} from "../../../http2/grpc/generated-codec.js";
import type { CallContext, HandlerResponse } from "../../../http2/rpc.js";
import type { Member } from "../../../member/contract.js";
import type { CallRow, Permission } from "../call-row.js";
import { generatedHeader } from "../header.js";
import { refuseWithoutMemory } from "../kv/quota.js";
import { turnOf } from "../long-work.js";
import { type ServiceMethod, unary } from "../service.js";
import { longNameList } from "./name-list.js";
import type { Passwords } from "./passwords.js";
import { revokeFromMany } from "./role-deletion.js";
import type { Tokens } from "./tokens.js";

export interface AuthDeps {
  readonly member: Member;
  readonly passwords: Passwords;
  readonly tokens: Tokens;
  readonly logger: Logger;
}

type Auth = typeof AuthDefinition;

/** A method that is one entry of the log. */
interface LoggedMethod<Field extends RequestField, Request, Response>
  extends Pick<CallRow<Request>, "json" | "about"> {
  /** Undefined: only administrators may call it. */
  readonly caller?: Permission<Request>;
  readonly field: Field;
  /** True if a request adds to the memory that users and roles take. */
  readonly adds?: (request: Request) => boolean;
  /** Encodes the request for the log; undefined: as its client did. */
  readonly entry?: GeneratedMessage<Request>;
  /** Makes the request that goes into the log; undefined: it goes as it came. */
  readonly prepare?: (request: Request, call: CallContext, caller: Caller) => Promise<Request>;
  readonly answer: (result: ResultOf<Field>, header: ResponseHeader) => HandlerResponse<Response>;
  /** The message that etcd logs for this change, and its fields. Never a secret. */
  readonly says?: string;
  readonly fields?: (request: Request) => LogFields;
}

type LoggedMethodFactory = <Name extends CallName<Auth>, Field extends RequestField>(
  name: Name,
  method: LoggedMethod<Field, RequestOf<Auth, Name>, ResponseOf<Auth, Name>>,
) => ServiceMethod;

export function authMethods(deps: AuthDeps): readonly ServiceMethod[] {
  const { member, logger } = deps;
  const logged: LoggedMethodFactory = (name, method) => {
    const { entry = AuthDefinition.methods[name].requestType as GeneratedMessage<unknown> } = method;
    return unary(AuthDefinition, name, {
      json: method.json,
      needs: { voter: true, caller: method.caller ?? "admin" },
      effect: method.says === undefined ? "read" : "write",
      recheck: "never",
      logged: method.says === undefined ? "refusals" : "each",
      about: method.about,
      handle: async (request, caller, call) => {
        const prepared = method.prepare === undefined ? request : await method.prepare(request, call, caller);
        const body = entry.encode(prepared).finish();
        if (method.adds?.(prepared)) {
          // It is kept encoded and decoded, and counts only when it is applied.
          if (body.length >= limits.reservationBytesMin) await turnOf(call, 3 * body.length);
          refuseWithoutMemory(member, call, "auth", body.length);
        }
        const result = await member.requests.propose(method.field, body, caller);
        if (method.says !== undefined)
          logger.info(logCaller, method.says, { ...method.fields?.(request), by: nameOf(caller) });
        return method.answer(result, generatedHeader(member));
      },
    });
  };
  return [
    ...stateMethods(logged),
    ...userMethods(logged, deps),
    ...roleMethods(logged, deps),
    authenticateMethod(deps),
  ];
}

const logCaller = "api/auth";

function nameOf({ identity }: Caller): string | undefined {
  return identity.kind === "user" ? identity.name : undefined;
}

const always = (): boolean => true;

/** A bcrypt hash has 80 in base64. So a password can be changed even when memory is full. */
const hashCharactersMax = 128;

const onlyHeader = (_result: unknown, header: ResponseHeader) => ({ header });

function stateMethods(logged: LoggedMethodFactory): readonly ServiceMethod[] {
  return [
    logged("authEnable", {
      json: ["auth/enable"],
      field: RequestField.AuthEnable,
      answer: onlyHeader,
      says: "enabled authentication",
    }),
    logged("authDisable", {
      json: ["auth/disable"],
      field: RequestField.AuthDisable,
      answer: onlyHeader,
      says: "disabled authentication",
    }),
    logged("authStatus", {
      json: ["auth/status"],
      caller: "anyone",
      field: RequestField.AuthStatus,
      answer: (result, header) => ({
        header,
        enabled: result.enabled,
        authRevision: BigInt(result.authRevision),
      }),
    }),
  ];
}

function userMethods(logged: LoggedMethodFactory, { member, passwords }: AuthDeps): readonly ServiceMethod[] {
  const hashed = async (password: string, call: CallContext, user?: User): Promise<string> =>
    base64Text(utf8Bytes(await passwords.hash(password, call, user && utf8Text(user.passwordHash))));
  return [
    logged("userAdd", {
      json: ["auth/user/add"],
      field: RequestField.AuthUserAdd,
      adds: always,
      prepare: async (request, call) => {
        if (request.options?.noPassword) return { ...request, password: "", hashedPassword: "" };
        // etcd drops a hash that comes alone, and gives the user the empty password.
        if (request.password === "" && request.hashedPassword !== "") {
          if (!isBase64(request.hashedPassword)) throw noPasswordHash();
          return request;
        }
        return { ...request, password: "", hashedPassword: await hashed(request.password, call) };
      },
      answer: onlyHeader,
      says: "added a user",
      fields: ({ name }) => ({ "user-name": name }),
    }),
    logged("userChangePassword", {
      json: ["auth/user/changepw"],
      field: RequestField.AuthUserChangePassword,
      adds: ({ hashedPassword }) => hashedPassword.length > hashCharactersMax,
      // As in etcd, a client can send the hash itself.
      prepare: async (request, call) => {
        const { name, password, hashedPassword } = request;
        const user = member.access.auth.user(name);
        if (password !== "")
          return { name, password: "", hashedPassword: await hashed(password, call, user) };
        const isUsed = user?.noPassword === false;
        if (isUsed && !isBase64(hashedPassword)) throw noPasswordHash();
        return request;
      },
      answer: onlyHeader,
      says: "changed a password of a user",
      fields: ({ name }) => ({ "user-name": name }),
    }),
    logged("userGet", {
      json: ["auth/user/get"],
      caller: ({ name }, identity, { auth }) => checkUserGet(auth, identity, name),
      field: RequestField.AuthUserGet,
      answer: (result, header) => ({ header, roles: [...result.names] }),
    }),
    logged("userList", {
      json: ["auth/user/list"],
      field: RequestField.AuthUserList,
      answer: ({ names }, header) => longNameList(header, names) ?? { header, users: [...names] },
    }),
    logged("userDelete", {
      json: ["auth/user/delete"],
      field: RequestField.AuthUserDelete,
      answer: onlyHeader,
      says: "deleted a user",
      fields: ({ name }) => ({ "user-name": name }),
    }),
    logged("userGrantRole", {
      json: ["auth/user/grant"],
      field: RequestField.AuthUserGrantRole,
      adds: always,
      answer: onlyHeader,
      says: "granted a role to a user",
      fields: ({ user, role }) => ({ "user-name": user, "added-role-name": role }),
    }),
    logged("userRevokeRole", {
      json: ["auth/user/revoke"],
      field: RequestField.AuthUserRevokeRole,
      answer: onlyHeader,
      says: "revoked a role from a user",
      fields: ({ name, role }) => ({ "user-name": name, "revoked-role-name": role }),
    }),
  ];
}

function roleMethods(logged: LoggedMethodFactory, { member }: AuthDeps): readonly ServiceMethod[] {
  return [
    logged("roleAdd", {
      json: ["auth/role/add"],
      field: RequestField.AuthRoleAdd,
      adds: always,
      answer: onlyHeader,
      says: "created a role",
      fields: ({ name }) => ({ "role-name": name }),
    }),
    logged("roleGet", {
      json: ["auth/role/get"],
      caller: ({ role }, identity, { auth }) => checkRoleGet(auth, identity, role),
      field: RequestField.AuthRoleGet,
      answer: (result, header) => ({ header, perm: [...result.permissions] }),
    }),
    logged("roleList", {
      json: ["auth/role/list"],
      field: RequestField.AuthRoleList,
      answer: ({ names }, header) => longNameList(header, names) ?? { header, roles: [...names] },
    }),
    logged("roleDelete", {
      json: ["auth/role/delete"],
      field: RequestField.AuthRoleDelete,
      prepare: (request, _call, caller) => revokeFromMany(member, request.role, caller).then(() => request),
      answer: onlyHeader,
      says: "deleted a role",
      fields: ({ role }) => ({ "role-name": role }),
    }),
    logged("roleGrantPermission", {
      json: ["auth/role/grant"],
      field: RequestField.AuthRoleGrantPermission,
      adds: always,
      entry: GrantEntry,
      about: ({ name, perm }) =>
        perm === undefined
          ? { role: name }
          : { role: name, permission: Permission_Type[perm.permType], range: perm },
      answer: onlyHeader,
      says: "granted/updated a permission to a user",
      fields: ({ name }) => ({ "role-name": name }),
    }),
    logged("roleRevokePermission", {
      json: ["auth/role/revoke"],
      field: RequestField.AuthRoleRevokePermission,
      about: ({ role, key, rangeEnd }) => ({ role, range: { key, rangeEnd } }),
      answer: onlyHeader,
      says: "revoked a permission on range",
      fields: ({ role }) => ({ "role-name": role }),
    }),
  ];
}

function authenticateMethod(deps: AuthDeps): ServiceMethod {
  const { member, tokens, logger } = deps;
  return unary(AuthDefinition, "authenticate", {
    json: ["auth/authenticate"],
    // It catches up by itself. A client with a password logs in before it asks why a member serves nobody.
    needs: { voter: true, caller: "nothing", permissions: "none" },
    effect: "read",
    recheck: "never",
    logged: "failures",
    handle: async ({ name, password }, caller, call) => {
      while (true) {
        // A user that was just added through another member can log in here.
        await member.requests.linearize(caller);
        const user = member.access.auth.user(name);
        const checkedRevision = await checkPassword({ name, password }, call, deps);
        const body = InternalAuthenticateRequest.encode({
          name,
          password: "",
          simpleToken: tokens.draft(),
        }).finish();
        const result = await member.requests.propose(RequestField.Authenticate, body, caller);
        const { authRevision } = result;
        // The password may have changed before the entry was applied.
        if (authRevision !== checkedRevision) continue;
        const token = await tokens.issue({
          name,
          token: result.token,
          authRevision,
          passwordHash: user!.passwordHash,
        });
        const fields = { "user-name": name, "token-fingerprint": fingerprintOf(token) };
        logger.debug(logCaller, "authenticated a user", fields);
        return { header: generatedHeader(member), token };
      }
    },
  });
}

/** Returns the auth revision of the password. An unknown user and a wrong password look and last the same. */
export async function checkPassword(
  { name, password }: { readonly name: string; readonly password: string },
  call: CallContext,
  { member, passwords, logger }: AuthDeps,
): Promise<number> {
  const { auth } = member.access;
  if (!auth.enabled) throw storeError("AuthNotEnabled");
  const { revision } = auth;
  const user = auth.user(name);
  if (user?.noPassword) {
    throw noPasswordHash();
  }
  const hashOf = (found: User | undefined) => found && utf8Text(found.passwordHash);
  const logIn = { user: name, password, hash: hashOf(user), decoy: hashOf(auth.user(rootName)) };
  if (!(await passwords.matches(logIn, call))) {
    logger.info(logCaller, "invalid password", { "user-name": name });
    throw storeError("AuthFailed");
  }
  return revision;
}

/** Names a token in the log without giving it away. */
function fingerprintOf(token: string): string {
  return createHash("sha256").update(token).digest("hex").slice(0, 12);
}
