/** Adapts the generated codecs to `MethodCodec`, for methods whose speed does not matter. */

import { isUtf8 } from "node:buffer";
import { BinaryReader, type BinaryWriter } from "@bufbuild/protobuf/wire";
import { utf8Text } from "../../base/bytes.js";
import { ProtoError } from "../../base/protobuf/protowire.js";
import type { MethodCodec } from "../rpc.js";

export interface GeneratedMessage<Message> {
  encode(message: Message, writer?: BinaryWriter): BinaryWriter;
  decode(input: BinaryReader | Uint8Array, length?: number): Message;
}

/** A service of proto/, as the generated code describes it. */
export interface GeneratedService {
  readonly fullName: string;
  readonly methods: Readonly<Record<string, GeneratedCall>>;
}

interface GeneratedCall {
  readonly name: string;
  readonly requestType: GeneratedMessage<unknown>;
  readonly responseType: GeneratedMessage<unknown>;
}

export type CallName<Service extends GeneratedService> = keyof Service["methods"] & string;
type MessageOf<Type> = Type extends GeneratedMessage<infer Message> ? Message : never;
export type RequestOf<Service extends GeneratedService, Name extends CallName<Service>> = MessageOf<
  Service["methods"][Name]["requestType"]
>;
export type ResponseOf<Service extends GeneratedService, Name extends CallName<Service>> = MessageOf<
  Service["methods"][Name]["responseType"]
>;

type PathOf<
  Service extends GeneratedService,
  Name extends CallName<Service>,
> = `/${Service["fullName"]}/${Service["methods"][Name]["name"]}`;

/** "/etcdserverpb.KV/Put" */
export function pathOf<Service extends GeneratedService, Name extends CallName<Service>>(
  service: Service,
  name: Name,
): PathOf<Service, Name> {
  return `/${service.fullName}/${service.methods[name]!.name}`;
}

/** Refuses invalid UTF-8, as Go's protobuf does. With replacement characters, two user names would become one. */
function strictText(bytes: Uint8Array): string {
  if (!isUtf8(bytes)) throw new Error("string field contains invalid UTF-8");
  return utf8Text(bytes);
}

export function generatedCodec<Request, Response>(
  request: GeneratedMessage<Request>,
  response: GeneratedMessage<Response>,
): MethodCodec<Request, Response> {
  return {
    decode: (bytes) => {
      try {
        return request.decode(new BinaryReader(bytes, strictText));
      } catch (error) {
        // The generated code throws plain errors, and only for malformed bytes.
        throw new ProtoError(error instanceof Error ? error.message : String(error));
      }
    },
    encode: (message) => response.encode(message).finish(),
  };
}
