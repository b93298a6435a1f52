/** Asks a cluster where its backups are. */
import { GrpcCode, isClientError, type QuorateClient } from "../../client/index.js";
import { cliError } from "../failure.js";

/** Errors: CliFailure that says why it names none, and those of the client. */
export async function askBackupLocation(
  { maintenance }: Pick<QuorateClient, "maintenance">,
  endpoints: readonly string[],
): Promise<string> {
  const ask = async (endpoint?: string) => (await maintenance.checkBackups({ endpoint })).location ?? "";
  // Not every member needs --backup-dir.
  const askAll = () => Promise.all(endpoints.map((endpoint) => ask(endpoint).catch(() => "")));
  const location = (await ask().catch(throwRefusal)) || (await askAll()).find((other) => other !== "");
  if (location === undefined)
    throw cliError("the cluster saves no backups, because its members have no --backup-dir");
  return location;
}

/** A proxy with a namespace refuses this call, because the keys in the backups are not its clients'. Errors: CliFailure. */
export async function refuseNamespace({ maintenance }: Pick<QuorateClient, "maintenance">): Promise<void> {
  await maintenance.checkBackups().catch((error: unknown) => {
    if (isClientError(error, GrpcCode.FailedPrecondition)) throw cliError(error.message);
  });
}

function throwRefusal(error: unknown): never {
  const advice = "directory or URL with --from";
  if (isClientError(error, GrpcCode.PermissionDenied))
    throw cliError(`the cluster tells only root where its backups are. Name their ${advice}`);
  if (isClientError(error, GrpcCode.Unimplemented))
    throw cliError(`etcd has no continuous backups. For those of quorate 0.7, name their ${advice}`);
  throw isClientError(error, GrpcCode.FailedPrecondition) ? cliError(error.message) : error;
}
