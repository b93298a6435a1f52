/**
 * How requests may be written in JSON. Go's protojson makes these rules, so etcd is their reference: the unit test and
 * test/interop/json.test.ts share this table.
 */

/** Each request is written in an unusual form, then in the usual one with the same meaning. */
export const sameRequests: readonly (readonly [path: string, unusual: string, usual: string])[] = [
  // Base64: padding is optional, both alphabets are allowed, line ends and surplus bits are ignored.
  ["kv/range", '{"key":"Zm8"}', '{"key":"Zm8="}'],
  ["kv/range", '{"key":"Zg"}', '{"key":"Zg=="}'],
  ["kv/range", '{"key":"Zn=="}', '{"key":"Zg=="}'],
  ["kv/range", '{"key":"Zm\\r\\n9v"}', '{"key":"Zm9v"}'],
  ["kv/range", '{"key":"\\u005am9v"}', '{"key":"Zm9v"}'],
  ["kv/range", '{"key":"_-8="}', '{"key":"/+8="}'],
  ["kv/range", '{"key":"_-8"}', '{"key":"/+8="}'],
  // Integers: every number with an integer value, also in a string.
  ["lease/timetolive", '{"ID":1e3}', '{"ID":"1000"}'],
  ["lease/timetolive", '{"ID":"1E+3"}', '{"ID":"1000"}'],
  ["lease/timetolive", '{"ID":"1.0"}', '{"ID":"1"}'],
  ["lease/timetolive", '{"ID":0.0015e4}', '{"ID":"15"}'],
  ["lease/timetolive", '{"ID":-1500e-2}', '{"ID":"-15"}'],
  ["lease/timetolive", '{"ID":9223372036854775807}', '{"ID":"9223372036854775807"}'],
  ["lease/timetolive", '{"ID":"-9223372036854775808"}', '{"ID":-9223372036854775808}'],
  ["maintenance/alarm", '{"memberID":18446744073709551615}', '{"memberID":"18446744073709551615"}'],
  ["maintenance/alarm", '{"memberID":-0}', "{}"],
  // Enums: names and numbers. Unknown names are ignored.
  [
    "kv/range",
    '{"key":"Zg==","range_end":"Zw==","sort_order":2}',
    '{"key":"Zg==","range_end":"Zw==","sort_order":"DESCEND"}',
  ],
  [
    "kv/range",
    '{"key":"Zg==","range_end":"Zw==","sort_order":2.0}',
    '{"key":"Zg==","range_end":"Zw==","sort_order":"DESCEND"}',
  ],
  [
    "kv/range",
    '{"key":"Zg==","range_end":"Zw==","sort_order":"2"}',
    '{"key":"Zg==","range_end":"Zw==","sort_order":"NONE"}',
  ],
  [
    "kv/range",
    '{"key":"Zg==","range_end":"Zw==","sort_order":"descend"}',
    '{"key":"Zg==","range_end":"Zw==","sort_order":"NONE"}',
  ],
  // Fields: two names for each, null for unset, unknown ones with any value.
  [
    "kv/range",
    '{"key":"Zg==","rangeEnd":"Zw==","countOnly":true}',
    '{"key":"Zg==","range_end":"Zw==","count_only":true}',
  ],
  [
    "kv/range",
    '{"\\u006bey":"Zg==","range_end":"Zw==","count_only":true}',
    '{"key":"Zg==","range_end":"Zw==","count_only":true}',
  ],
  ["kv/range", '{"key":"Zg==","range_end":null,"limit":null,"sort_order":null}', '{"key":"Zg=="}'],
  [
    "kv/range",
    '{"key":"Zg==","x":1,"x":{"key":["}",null,{"a":-1.5e9}]},"[y]":true,"Key":0}',
    '{"key":"Zg=="}',
  ],
  [
    "kv/txn",
    '{"compare":null,"success":[{"request_put":null,"request_range":{"key":"Zg=="}}]}',
    '{"success":[{"request_range":{"key":"Zg=="}}]}',
  ],
];

/** Refused with the code InvalidArgument, and a message with this text. */
export const refusedRequests: readonly (readonly [path: string, written: string, message: string])[] = [
  ["kv/put", '{"key":"foo bar"}', '(line 1:8): invalid value for bytes field key: "foo bar"'],
  ...["Zm9v=", "Zg=", "Z", "Zm9vYg==\\n", "Zm9v====", "Zg==Zg==", " Zm9v", "+_8=", "Zm9\\n", "Zm9ü"].map(
    (text) => ["kv/put", `{"key":"${text}"}`, `invalid value for bytes field key: "${text}"`] as const,
  ),
  ["kv/put", '{"key":5}', "invalid value for bytes field key: 5"],
  ...[
    '"0x10"',
    '" 5"',
    '"5 "',
    '"+5"',
    '"05"',
    '""',
    '"1e"',
    '"a"',
    "1.5",
    "15e-1",
    "1e19",
    "true",
    "{}",
  ].map(
    (value) =>
      [
        "kv/put",
        `{"key":"Zg==","lease":${value}}`,
        `invalid value for int64 field lease: ${value === "{}" ? "{" : value}`,
      ] as const,
  ),
  ["kv/put", '{"key":"Zg==","lease":9223372036854775808}', "invalid value for int64 field lease"],
  ["maintenance/alarm", '{"memberID":-1}', "invalid value for uint64 field memberID: -1"],
  ["maintenance/alarm", '{"memberID":"18446744073709551616"}', "invalid value for uint64 field memberID"],
  ["kv/put", '{"key":"Zg==","prev_kv":"true"}', 'invalid value for bool field prevKv: "true"'],
  ["kv/put", '{"key":"Zg==","prev_kv":1}', "invalid value for bool field prevKv: 1"],
  ["kv/range", '{"key":"Zg==","sort_order":true}', "invalid value for enum field sortOrder: true"],
  [
    "kv/range",
    '{"key":"Zg==","sort_order":2147483648}',
    "invalid value for enum field sortOrder: 2147483648",
  ],
  ["lock/lock", '{"name":"Zg="}', 'invalid value for bytes field name: "Zg="'],
  ["election/observe", '{"name":"Zg="}', 'invalid value for bytes field name: "Zg="'],
  ["kv/put", '{"key":"Zg==","key":"Zg=="}', '(line 1:15): duplicate field "key"'],
  ["kv/put", '{"key":"Zg==",\n "prev_kv":null,\n "prevKv":true}', '(line 3:2): duplicate field "prevKv"'],
  [
    "kv/txn",
    '{"compare":[{"key":"Zg==","version":"1","lease":"1"}]}',
    'error parsing "lease", oneof etcdserverpb.Compare.target_union is already set',
  ],
  ["kv/txn", '{"compare":{}}', "(line 1:12): unexpected token {"],
  ["kv/txn", '{"compare":[null]}', "(line 1:13): unexpected token null"],
  ["kv/txn", '{"success":[{"request_put":"Zg=="}]}', 'unexpected token "Zg=="'],
  ["kv/put", "null", "unexpected token n"],
  // The texts for errors in the syntax differ.
  ["kv/put", '{"key":"Zg==",}', ""],
  ["kv/put", "{'key':\"Zg==\"}", ""],
  ["kv/put", '{"key":"Zg==","lease":05}', ""],
  ["kv/put", '{"key":"Zg==","x":"\t"}', ""],
  ["kv/put", '{"key":"Zg==","x":"\\ud83d"}', ""],
  ["kv/put", '{"key":"Zg=="', ""],
];
