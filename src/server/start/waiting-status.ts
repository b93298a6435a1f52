/** The status with which a process that is no member yet refuses its clients. */
import { noDataText } from "../../base/etcd/refusal-texts.js";
import { errorInfoType, type WaitingReason, waitingDomain } from "../../base/etcd/waiting-status.js";
import { ErrorInfo, Status } from "../../gen/rpc_status.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";

export function waitingStatus({ code, name, text, advice }: WaitingReason): RpcStatus {
  const message = `etcdserver: ${noDataText}: ${text}. Advice: ${advice}`;
  const info = ErrorInfo.encode({ reason: code, domain: waitingDomain, metadata: { name, text, advice } });
  const details = [{ typeUrl: errorInfoType, value: info.finish() }];
  const status = Status.encode({ code: StatusCode.Unavailable, message, details });
  return new RpcStatus(StatusCode.Unavailable, message, status.finish());
}
