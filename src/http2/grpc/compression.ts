/** Compresses messages with gzip (gRPC over HTTP/2, "Compressed-Flag"). */
import { constants, gunzipSync, gzipSync } from "node:zlib";
import { concatBytes } from "../../base/bytes.js";
import { http2Limits } from "../limits.js";
import { RpcStatus, StatusCode } from "../rpc.js";

/** The encodings that we can decompress, as the value of `grpc-accept-encoding`. */
export const acceptedEncodings = "gzip";

/**
 * Returns the compressed message, or undefined if the message is sent uncompressed. This is the case for a large
 * message, because compressing it would block the event loop. Each message has its own flag for compression.
 */
export function compressMessage(
  parts: Uint8Array | readonly Uint8Array[],
  bytes: number,
): Buffer | undefined {
  if (bytes === 0 || bytes > http2Limits.gzipBytesMax) return undefined;
  const whole = parts instanceof Uint8Array ? parts : concatBytes(parts);
  return gzipSync(whole, { level: constants.Z_BEST_SPEED });
}

/** Throws RpcStatus with grpc-go's texts. `encoding` is the `grpc-encoding` of the request. */
export function decompressMessage(bytes: Uint8Array, encoding: string, receiveBytesMax: number): Uint8Array {
  if (encoding === "" || encoding === "identity") {
    throw new RpcStatus(StatusCode.Internal, "grpc: compressed flag set with identity or empty encoding");
  }
  try {
    return gunzipSync(bytes, { maxOutputLength: receiveBytesMax });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE") {
      throw new RpcStatus(
        StatusCode.ResourceExhausted,
        `grpc: received message after decompression larger than max ${receiveBytesMax}`,
      );
    }
    const text = error instanceof Error ? error.message : String(error);
    throw new RpcStatus(StatusCode.Internal, `grpc: failed to read decompressed data: ${text}`);
  }
}
