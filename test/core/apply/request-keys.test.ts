/** If this fails, the audit log or the log of slow requests gets values. */

import { expect, test } from "vitest";
import { utf8Bytes, utf8Text } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { changedKeys, namedKeys } from "../../../src/core/apply/request-keys.js";
import type { ApplyResult } from "../../../src/core/apply/result.js";
import { PutRequest } from "../../../src/gen/etcdserver.js";

/** Fields 1 and 2 are bytes, as in most requests with a key. */
const body = PutRequest.encode(
  newMessage(PutRequest, { key: utf8Bytes("first"), value: utf8Bytes("second") }),
).finish();
const put = { kind: "put", put: { revision: 7, previous: undefined } } as unknown as ApplyResult;
/** The requests whose first field is a key. */
const withKey: readonly number[] = [RequestField.Put, RequestField.DeleteRange];

test.each(Object.entries(RequestField).filter(([name]) => name !== "Txn"))(
  "of %s only what its own message calls a key is shown, whatever its result is",
  (_name, field) => {
    const shown = (changedKeys(field, body, put)?.spans ?? []).map(({ key }) => utf8Text(key));
    const named = namedKeys(field, body).map(utf8Text);
    expect([shown, named]).toEqual(withKey.includes(field) ? [["first"], ["first"]] : [[], []]);
  },
);
