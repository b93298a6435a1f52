/** The codecs of the frequent KV requests and answers, in one place for api/ and apply/. */
export {
  decodeCompactionRequest,
  decodeDeleteRangeRequest,
  decodePutRequest,
  decodeRangeRequest,
  decodeTxnRequest,
} from "./decode.js";
export {
  encodeDeleteRangeResponse,
  encodeHeaderOnly,
  encodeLongDelete,
  encodePutResponse,
  encodeRangeEnd,
  encodeRangeResponse,
  encodeTxnResponse,
  encodeTxnResponses,
  pairFields,
  type ResponseHeader,
} from "./encode.js";
export {
  decodeKeyValue,
  encodeKeyValue,
  type KeyValue,
  storedKey,
  storedKeyBytes,
  storedLease,
  storedValue,
} from "./key-value.js";
