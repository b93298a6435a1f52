/**
 * Holds back the last flight of a server's handshake until the client's certificate is judged, so that a TLS alert can take its place.
 * That flight is ChangeCipherSpec and Finished in TLS 1.2, and the session tickets in TLS 1.3.
 *
 * It rests on two documented events. After "newSession", which follows the client's Finished, Node.js sends nothing until the event's
 * callback is called. "keylog" gives the secret that an alert of TLS 1.3 is encrypted with.
 *
 * No refusal depends on this file. At worst, a client learns no reason.
 */
import { Server, type Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { hasPeerClosed } from "../../base/runtime/tls-server.js";
import { fairTimeout } from "../fair-timer.js";
import { http2Limits } from "../limits.js";
import { plainAlert, sealedAlert } from "./tls-alert.js";

const secretLabel = "SERVER_TRAFFIC_SECRET_0 ";

export class LastFlight {
  /** The value of the option `server` of the TLSSocket, which emits "newSession" there. It never listens. */
  readonly server = new Server();
  private readonly callbacks: (() => void)[] = [];
  private secret: Buffer | undefined;
  /** The bytes that had been sent when the client finished. */
  private sentBytes: number | undefined;
  /** Resolves when the handshake has ended, or the connection. */
  private ended: Promise<unknown> | undefined;

  /** `socket` is the connection below TLS. */
  constructor(private readonly socket: Socket) {
    this.server.on("newSession", (_id, _session, callback: () => void) => this.callbacks.push(callback));
  }

  /** Calls `finished` when the client has proved that it has the key of its certificate. */
  watch(secure: TLSSocket, finished: () => void): void {
    secure.on("keylog", (line) => {
      const text = line.toString("latin1");
      if (text.startsWith(secretLabel)) this.secret = Buffer.from(text.trim().split(" ")[2]!, "hex");
    });
    const note = (): void => {
      this.sentBytes ??= this.socket.bytesWritten;
      finished();
    };
    this.server.once("newSession", note);
    // OpenSSL may send no ticket, and Node.js does not announce a session above 10 KiB.
    secure.once("secure", note);
    this.ended = new Promise((resolve) => secure.once("secure", resolve).once("close", resolve));
  }

  /** Lets the handshake end, and resolves when it has. */
  async send(): Promise<void> {
    this.secret = undefined;
    this.server.removeAllListeners("newSession");
    for (const callback of this.callbacks.splice(0)) callback();
    await this.ended;
  }

  /**
   * Sends `alert` instead, and closes the connection when the client has, or after a moment: closing with unread bytes resets a
   * connection, and the client may then miss the alert. Those bytes stay in the stream's buffer, which stops reading when it is full.
   */
  replace(secure: TLSSocket, alert: number): void {
    const close = (): void => void secure.destroy();
    if (this.sentBytes === undefined) {
      // The handshake itself has failed, and OpenSSL has sent its own alert.
      close();
      return;
    }
    // By the next turn, a flight that was not held back has left. The alert would repeat its sequence number.
    setImmediate(() => {
      const isInPlace = !secure.destroyed && this.socket.bytesWritten === this.sentBytes;
      const record = isInPlace ? this.recordOf(secure, alert) : undefined;
      if (record === undefined) return close();
      this.socket.end(record);
      secure.once("close", fairTimeout(http2Limits.closeLingerMs, close, false));
      secure.on("readable", () => hasPeerClosed(secure) && close());
    });
  }

  private recordOf(secure: TLSSocket, alert: number): Buffer | undefined {
    if (secure.getProtocol() !== "TLSv1.3") return plainAlert(alert);
    return this.secret && sealedAlert(alert, secure.getCipher().standardName, this.secret);
  }
}
