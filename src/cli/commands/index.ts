/** All commands by name. Each is loaded only when needed. */

import { durationFlag, type FlagSpec, switchFlag } from "../../base/flags/flag-spec.js";
import type { CommandEntry, CommandSpec } from "../command.js";
import { globalFlags } from "../global-flags.js";
import type { ProgramName } from "../host.js";

const clients: readonly ProgramName[] = ["quorate", "etcdctl"];

const fileTools: readonly ProgramName[] = ["quorate", "etcdutl"];

const snapshotSummaries: Readonly<Record<ProgramName, string>> = {
  quorate: "Saves a snapshot of a member, and restores members from it",
  etcdctl: "Saves a snapshot of a member",
  etcdutl: "Checks a snapshot, and restores members from it",
};

function inEachProgram(entryOf: (program: ProgramName) => CommandEntry): readonly CommandEntry[] {
  const programs: readonly ProgramName[] = ["quorate", "etcdctl", "etcdutl"];
  return programs.map((program) => ({ ...entryOf(program), programs: [program] }));
}

/** The commands, by their headings in the help text. */
const groups: Readonly<Record<string, readonly CommandEntry[]>> = {
  "Key-value commands": [
    {
      name: "history",
      summary: "Lists the changes of keys, the newest first, or shows one revision",
      programs: ["quorate"],
      load: async () => (await import("./keys/history.js")).historyCommand,
    },
    {
      name: "undo",
      summary: "Reverts a revision, such as a wrong delete",
      programs: ["quorate"],
      load: async () => (await import("./keys/undo.js")).undoCommand,
    },
    {
      name: "undelete",
      summary: "Restores a deleted key",
      programs: ["quorate"],
      load: async () => (await import("./keys/undelete.js")).undeleteCommand,
    },
    {
      name: "rename",
      summary: "Moves all keys of a prefix to another one",
      programs: ["quorate"],
      load: async () => (await import("./keys/rename.js")).renameCommand,
    },
    {
      name: "export",
      summary: "Writes the keys of a prefix to a file, from the cluster, a snapshot or backups",
      programs: ["quorate"],
      load: async () => (await import("./keys/export.js")).exportCommand,
    },
    {
      name: "import",
      summary: "Writes the keys of a file to the cluster, and can restore a prefix",
      programs: ["quorate"],
      load: async () => (await import("./keys/import.js")).importCommand,
    },
    {
      name: "get",
      summary: "Reads a key or a range of keys",
      programs: clients,
      load: async () => (await import("./keys/get.js")).getCommand,
    },
    {
      name: "put",
      summary: "Writes a key",
      programs: clients,
      load: async () => (await import("./keys/put.js")).putCommand,
    },
    {
      name: "del",
      summary: "Deletes a key or the keys in [key, range_end)",
      programs: clients,
      load: async () => (await import("./keys/del.js")).delCommand,
    },
    {
      name: "txn",
      summary: "Executes a transaction from standard input",
      programs: clients,
      load: async () => (await import("./keys/txn.js")).txnCommand,
    },
    {
      name: "compaction",
      summary: "Removes the history below a revision",
      programs: clients,
      load: async () => (await import("./keys/compaction.js")).compactionCommand,
    },
    {
      name: "watch",
      summary: "Prints changes of keys as they happen, and can run a program for each",
      programs: clients,
      load: async () => (await import("./keys/watch.js")).watchCommand,
    },
    {
      name: "lease",
      summary: "Creates, renews and revokes leases",
      programs: clients,
      load: async () => (await import("./coordination/lease.js")).leaseCommand,
    },
  ],
  "Cluster maintenance commands": [
    {
      name: "setup",
      summary: "Prepares and installs a production cluster, with TLS and logins",
      programs: ["quorate"],
      load: async () => (await import("./cluster/setup.js")).setupCommand,
    },
    {
      name: "top",
      summary: "Shows the cluster's load and problems, live",
      programs: ["quorate"],
      load: async () => (await import("./cluster/top.js")).topCommand,
    },
    {
      name: "why",
      summary: "Explains why the cluster is slow or rejects writes",
      programs: ["quorate"],
      load: async () => (await import("./cluster/top.js")).whyCommand,
    },
    {
      name: "clients",
      summary: "Lists the connections of all members, and closes one",
      programs: ["quorate"],
      load: async () => (await import("./cluster/clients.js")).clientsCommand,
    },
    {
      name: "size",
      summary: "Shows what fills the store",
      programs: ["quorate"],
      load: async () => (await import("./keys/size.js")).sizeCommand,
    },
    {
      name: "reboot",
      summary: "Coordinates rolling reboots of machines (FleetLock, locksmith)",
      programs: ["quorate"],
      load: async () => (await import("./coordination/reboot.js")).rebootCommand,
    },
    {
      name: "endpoint",
      summary: "Checks the health and status of members",
      programs: clients,
      load: async () => (await import("./cluster/endpoint.js")).endpointCommand,
    },
    {
      name: "member",
      summary: "Lists and changes the members of the cluster",
      programs: clients,
      load: async () => (await import("./cluster/member.js")).memberCommand,
    },
    {
      name: "takeover",
      summary: "Migrates a live etcd cluster to quorate without downtime",
      programs: ["quorate"],
      load: async () => (await import("./cluster/takeover.js")).takeoverCommand,
    },
    {
      name: "standby",
      summary: "Manages a standby cluster: status, failover, switchover, failback",
      programs: ["quorate"],
      load: async () => (await import("./cluster/standby.js")).standbyCommand,
    },
    {
      name: "move-leader",
      summary: "Transfers the leadership to another member",
      programs: clients,
      load: async () => (await import("./cluster/move-leader.js")).moveLeaderCommand,
    },
    {
      name: "defrag",
      summary: "Returns free space in the members' stores to the file system",
      programs: clients,
      load: async () => (await import("./cluster/defrag.js")).defragCommand,
    },
    {
      name: "defrag",
      summary: "Returns free space in the store of a stopped member to the file system",
      programs: ["etcdutl"],
      load: async () => (await import("./cluster/defrag-data.js")).defragDataCommand,
    },
    {
      name: "downgrade",
      summary: "Prepares the cluster for a downgrade to the previous version",
      programs: clients,
      load: async () => (await import("./cluster/downgrade.js")).downgradeCommand,
    },
    {
      name: "alarm",
      summary: "Lists and disarms alarms",
      programs: clients,
      load: async () => (await import("./cluster/alarm.js")).alarmCommand,
    },
    ...inEachProgram((program) => ({
      name: "snapshot",
      summary: snapshotSummaries[program],
      load: async () => (await import("./backups/snapshot.js")).snapshotCommands[program],
    })),
    {
      name: "backup",
      summary: "Lists and verifies continuous backups",
      programs: ["quorate"],
      load: async () => (await import("./backups/backup.js")).backupCommand,
    },
    {
      name: "hashkv",
      summary: "Prints the hash of the keys in a snapshot",
      programs: fileTools,
      load: async () => (await import("./cluster/hashkv.js")).hashKvCommand,
    },
    {
      name: "migrate",
      summary: "Makes the data of a stopped member usable for another version",
      programs: fileTools,
      load: async () => (await import("./cluster/migrate.js")).migrateCommand,
    },
  ],
  "Concurrency commands": [
    {
      name: "lock",
      summary: "Holds a lock while a program runs or until interrupted",
      programs: clients,
      load: async () => (await import("./coordination/lock.js")).lockCommand,
    },
    {
      name: "elect",
      summary: "Participates in an election or shows its leader",
      programs: clients,
      load: async () => (await import("./coordination/elect.js")).electCommand,
    },
    {
      name: "service",
      summary: "Registers services and finds them by name",
      programs: ["quorate"],
      load: async () => (await import("./coordination/service.js")).serviceCommand,
    },
  ],
  "Authentication commands": [
    {
      name: "auth",
      summary: "Enables or disables authentication",
      programs: clients,
      load: async () => (await import("./access/auth.js")).authCommand,
    },
    {
      name: "user",
      summary: "Manages users, their passwords and their roles",
      programs: clients,
      load: async () => (await import("./access/user.js")).userCommand,
    },
    {
      name: "role",
      summary: "Manages roles and their permissions (RBAC)",
      programs: clients,
      load: async () => (await import("./access/role.js")).roleCommand,
    },
    {
      name: "limit",
      summary: "Sets quotas and rate limits for users and prefixes",
      programs: ["quorate"],
      load: async () => (await import("./access/limit.js")).limitCommand,
    },
    {
      name: "audit",
      summary: "Prints who changed a key, from the audit log",
      programs: ["quorate"],
      load: async () => (await import("./access/audit.js")).auditCommand,
    },
  ],
  "Utility commands": [
    {
      name: "check",
      summary: "Checks the speed of the cluster, or the memory that it needs",
      programs: clients,
      load: async () => (await import("./cluster/check.js")).checkCommand,
    },
    {
      name: "make-mirror",
      summary: "Copies keys to another cluster, and then each change",
      programs: clients,
      load: async () => (await import("./keys/make-mirror.js")).makeMirrorCommand,
    },
    {
      name: "dev",
      summary: "Runs three members on this host, for experiments and development",
      programs: ["quorate"],
      load: async () => (await import("./dev.js")).devCommand,
    },
    {
      name: "server",
      summary: "Runs a cluster member with etcd's flags",
      programs: ["quorate"],
      rawArguments: true,
      load: async () => (await import("./server.js")).serverCommand,
    },
    {
      name: "version",
      summary: "Prints the version",
      load: async () => (await import("./version.js")).versionCommand,
    },
    {
      name: "options",
      summary: "Lists the flags of all commands",
      programs: clients,
      load: async () => (await import("./options.js")).optionsCommand,
    },
    {
      name: "help",
      summary: "Prints help for a command",
      load: async () => (await import("./help.js")).helpCommand(rootCommand),
    },
    ...inEachProgram((program) => ({
      name: "completion",
      summary: "Prints a script that completes commands and flags in a shell",
      load: async () => (await import("./completion.js")).completionCommand(program),
    })),
  ],
};

const descriptions: Readonly<Record<ProgramName, string>> = {
  quorate:
    "quorate: a distributed key-value store that speaks etcd's protocol. Server and client in one program.",
  etcdctl: "Command-line client for etcd and quorate.",
  etcdutl: "Works on the data directory of a member that is not running.",
};

/** Scripts for etcd's etcdutl may set it. */
const lockTimeoutFlag: FlagSpec = durationFlag("timeout", "ignored: files are read without a lock", "10s");

/** Returns the root command with the subcommands that exist under this program name. */
export function rootCommand(program: ProgramName): CommandSpec {
  return {
    use: program,
    description: descriptions[program],
    flags: program === "quorate" ? [switchFlag("version", "print the version")] : [],
    sharedFlags: program === "etcdutl" ? [...globalFlags, lockTimeoutFlag] : globalFlags,
    children: Object.entries(groups).flatMap(([group, entries]) =>
      entries
        .filter(({ programs }) => programs?.includes(program) !== false)
        .map((entry) => ({ ...entry, group })),
    ),
  };
}
