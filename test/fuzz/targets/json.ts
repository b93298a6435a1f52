/** The body of a request of the JSON API, for each type of request. What it accepts is protobuf that the library can read. */
import { fromBinary, toJsonString } from "@bufbuild/protobuf";
import { finish } from "../../../src/base/async/steps.js";
import { RpcStatus } from "../../../src/http2/rpc.js";
import { readMessage } from "../../../src/net/api/json/read-message.js";
import { RequestBody } from "../../../src/net/api/json/requests.js";
import { schema } from "../../support/schema.js";
import { sampleMessages } from "../samples.js";
import { choose, chosenSeed, chunksOf, type FuzzTarget, streamSeeds } from "../target.js";

const textBytesMax = 6_000;
const methods = [...schema].flatMap((type) => (type.kind === "service" ? type.methods : []));
const types = [...new Set(methods.map(({ input }) => input))].filter(({ fields }) => fields.length > 0);

export const target: FuzzTarget = {
  seeds: () =>
    types.flatMap((type, at) =>
      sampleMessages(type)
        .map((bytes, form) => toJsonString(type, fromBinary(type, bytes), { useProtoFieldName: form > 2 }))
        .map((text, form) => chosenSeed(at, streamSeeds(Buffer.from(text))[form % 2]!)),
    ),
  parse(input) {
    const [type, stream] = choose(types, input);
    const read = (text: string) => fromBinary(type, finish(readMessage(type, text)));
    const body = new RequestBody(textBytesMax);
    for (const chunk of chunksOf(stream)) for (const text of body.take(chunk)) read(text);
    const rest = body.rest();
    if (rest !== "") read(rest);
  },
  errors: [RpcStatus],
};
