/** Converts lists of members and endpoints to rows of text, for the formats table and simple. */

import { hexId } from "../../base/go/format.js";
import { formatDurationMs } from "../../base/go/values.js";
import { escapeControls } from "../../base/text/printed-text.js";
import { bytesText, timestampText } from "../../base/text/quantities.js";
import type { ListedService, Service } from "../../client/recipes/index.js";
import type { EndpointStatus, Printable, Rows } from "./printable.js";

/** Returns undefined for an item that is no list. */
export function rowsOf(item: Printable): Rows | undefined {
  switch (item.kind) {
    case "memberList":
      return {
        header: ["ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner"],
        rows: item.response.members.map((member) => [
          hexId(member.ID),
          member.name === "" ? "unstarted" : "started",
          member.name,
          member.peerURLs.join(","),
          member.clientURLs.join(","),
          String(member.isLearner),
        ]),
      };
    case "endpointHealth":
      return {
        header: ["endpoint", "health", "took", "error"],
        rows: item.items.map(({ endpoint, health, took, error }) => [endpoint, String(health), took, error]),
      };
    case "endpointStatus":
      return { header: statusHeader, rows: item.items.map(statusRow) };
    case "endpointHashKv":
      return {
        header: ["endpoint", "hash", "hash_revision"],
        rows: item.items.map(({ endpoint, response }) => [
          endpoint,
          String(response.hash),
          String(response.hashRevision),
        ]),
      };
    case "snapshotStatus": {
      const { hash, revision, totalKey, totalSize, version } = item.status;
      return {
        header: ["hash", "revision", "total keys", "total size", "version"],
        rows: [[hash.toString(16), String(revision), String(totalKey), bytesText(totalSize), version]],
      };
    }
    case "fileHash": {
      const { hash, hashRevision, compactRevision } = item.result;
      return {
        header: ["hash", "hash revision", "compact revision"],
        rows: [[String(hash), String(hashRevision), String(compactRevision)]],
      };
    }
    case "rows":
      return item;
    case "serviceList":
      return listedServiceRows(item.services);
    case "service":
      return serviceRows([item.service]);
    default:
      return undefined;
  }
}

function listedServiceRows(services: readonly ListedService[]): Rows {
  return {
    header: ["name", "address", "priority", "weight", "state", "host", "since", "reason"],
    rows: services.flatMap(({ name, instances, unavailable = [] }) =>
      [...instances, ...unavailable].map((one) => [
        name,
        one.address,
        ...("state" in one
          ? ["", "", one.state]
          : [String(one.priority ?? ""), String(one.weight ?? ""), "healthy"]),
        one.hostName ?? "",
        one.sinceMs === undefined ? "" : timestampText(one.sinceMs),
        "reason" in one ? one.reason : "",
      ]),
    ),
  };
}

function serviceRows(services: readonly Service[]): Rows {
  return {
    header: ["name", "address", "priority", "weight"],
    rows: services.flatMap(({ name, instances }) =>
      instances.map(({ address, priority, weight }) => [
        name,
        address,
        String(priority ?? ""),
        String(weight ?? ""),
      ]),
    ),
  };
}

const statusHeader: readonly string[] = [
  "endpoint",
  "ID",
  "version",
  "storage version",
  "db size",
  "in use",
  "percentage not in use",
  "quota",
  "is leader",
  "is learner",
  "raft term",
  "raft index",
  "raft applied index",
  "errors",
  "downgrade target version",
  "downgrade enabled",
];

/** The status rows for a table. They include the age of the newest backup if an endpoint reports one. */
export function statusTableRows(items: readonly EndpointStatus[]): Rows {
  const rows = items.map(statusRow);
  if (items.every(({ response }) => response.backup === undefined)) return { header: statusHeader, rows };
  const ages = items.map(({ response: { backup } }) => {
    if (backup === undefined) return "";
    return backup.ageSeconds < 0n ? "no backup" : formatDurationMs(Number(backup.ageSeconds) * 1_000);
  });
  return { header: [...statusHeader, "backup age"], rows: rows.map((row, at) => [...row, ages[at]!]) };
}

/** The columns that etcd had up to 3.5, which fit a terminal of 120 characters. */
const shortColumns =
  "endpoint,ID,version,db size,is leader,is learner,raft term,raft index,raft applied index,errors,backup age";

export function shortStatusRows(items: readonly EndpointStatus[]): Rows {
  const { header, rows } = statusTableRows(items);
  const columns = shortColumns
    .split(",")
    .flatMap((title) => (header.includes(title) ? header.indexOf(title) : []));
  const chosen = (cells: readonly string[]): string[] => columns.map((column) => cells[column]!);
  return { header: chosen(header), rows: rows.map(chosen) };
}

function statusRow({ endpoint, response }: EndpointStatus): readonly string[] {
  const memberId = response.header?.memberId ?? 0n;
  // An empty store has no unused part. etcdctl would divide by zero here.
  const usedPercent = response.dbSize === 0n ? 100n : (response.dbSizeInUse * 100n) / response.dbSize;
  return [
    endpoint,
    hexId(memberId),
    response.version,
    response.storageVersion,
    bytesText(response.dbSize),
    bytesText(response.dbSizeInUse),
    `${100n - usedPercent}%`,
    // etcdctl shows the quota -1, which is none, as the largest number.
    bytesText(BigInt.asUintN(64, response.dbSizeQuota)),
    String(response.leader === memberId),
    String(response.isLearner),
    String(response.raftTerm),
    String(response.raftIndex),
    String(response.raftAppliedIndex),
    response.errors.join(", "),
    response.downgradeInfo?.targetVersion ?? "",
    String(response.downgradeInfo?.enabled ?? false),
  ];
}

/** A cell may hold users' text, which must not control the terminal or start a row of its own. */
export function withEscapedCells({ header, rows }: Rows): Rows {
  return { header, rows: rows.map((cells) => cells.map((cell) => escapeControls(cell))) };
}

/** Columns of equal width under headings in capitals. */
export function alignedLines(table: Rows): readonly string[] {
  const { header, rows } = withEscapedCells(table);
  const lines = [header.map((title) => title.replaceAll("_", " ").toUpperCase()), ...rows];
  const widths = header.map((_, column) =>
    lines.reduce((widest, cells) => Math.max(widest, cells[column]!.length), 0),
  );
  return lines.map((cells) =>
    cells
      .map((cell, column) => cell.padEnd(widths[column]!))
      .join("  ")
      .trimEnd(),
  );
}
