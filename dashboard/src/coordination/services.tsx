import { useState } from "preact/hooks";
import { durationText } from "../../../src/base/text/quantities.js";
import { isDenied } from "../../../src/client/errors.js";
import type { UnavailableInstance } from "../../../src/client/recipes/service-list.js";
import { servicesPrefix } from "../../../src/fleet/rules/instances.js";
import { useLiveEntries } from "../api/live-entries.js";
import { usePolled } from "../api/polled.js";
import { readablePrefixes, useRights } from "../api/rights.js";
import { NotAllowed } from "../parts/not-allowed.js";
import { Card, Page } from "../parts/page.js";
import { Badge, Empty, Loaded } from "../parts/states.js";
import { Table } from "../parts/table.js";
import { type LeaseView, loadEachLease } from "./leases.js";
import {
  dnsPrefix,
  entriesOf,
  formats,
  goneServices,
  loadGoneInstances,
  registratorPrefix,
  type Service,
  servicesOf,
} from "./services-data.js";

const intervalMs = 5_000;
const leasesMax = 100;
const shownMax = 50;
const goneShownMax = 3;

type LeasesById = ReadonlyMap<string, LeaseView>;

/** The entries and the records are always as they are now. The rest is asked for from time to time, and when they change. */
function useServices(grpcPrefix: string) {
  const rights = useRights();
  const readable = (prefix: string) => (prefix === "" ? [] : readablePrefixes(rights, prefix));
  const restricted = [dnsPrefix, registratorPrefix, servicesPrefix, grpcPrefix].filter(
    (prefix) => prefix !== "" && !readable(prefix).includes(prefix),
  );
  const dns = useLiveEntries(readable(dnsPrefix));
  const registrator = useLiveEntries(readable(registratorPrefix));
  const records = useLiveEntries(readable(servicesPrefix));
  const grpc = useLiveEntries(readable(grpcPrefix));
  const entries = [
    ...entriesOf(formats.dns, dns.value ?? []),
    ...entriesOf(formats.registrator, registrator.value ?? []),
    ...entriesOf(formats.grpc, grpc.value ?? []),
  ];
  const present = servicesOf(entries, records.value ?? []);
  const ids = new Set(present.flatMap(({ leases }) => [...leases.values()]));
  const known = [...ids].filter((id) => id !== "0").slice(0, leasesMax);
  const details = usePolled(
    async (signal) => {
      // Below a prefix for gRPC, any other key may have been deleted.
      const [views, ...gone] = await Promise.all([
        leasesOf(known, signal),
        ...readable(dnsPrefix).map((prefix) => loadGoneInstances(formats.dns, prefix, signal)),
        ...readable(registratorPrefix).map((prefix) =>
          loadGoneInstances(formats.registrator, prefix, signal),
        ),
      ]);
      return { gone: gone.flat(), leases: new Map(views.map((lease) => [lease.id, lease])) };
    },
    intervalMs,
    [known.join(), present.length],
  );
  // A new prefix for gRPC does not hide the others while its entries are read.
  const isRead = [dns, registrator, records].every(({ value }) => value !== undefined);
  const services = [...present, ...goneServices(details.value?.gone ?? [], present)].sort(
    (a, b) => Number(isDown(b)) - Number(isDown(a)) || (a.name < b.name ? -1 : 1),
  );
  return {
    ...details,
    restricted,
    value: isRead && details.value !== undefined ? { services, leases: details.value.leases } : undefined,
    error: [dns, registrator, records, grpc, details].find(({ error }) => error !== undefined)?.error,
  };
}

/** True if it has instances, but no healthy one. */
function isDown({ instances, unavailable }: Service): boolean {
  return instances.length === 0 && unavailable !== undefined;
}

/** Services that are found by name, and the health of their instances. */
export function Services() {
  const [grpcPrefix, setGrpcPrefix] = useState("");
  const services = useServices(grpcPrefix);
  return (
    <Page
      title="Services"
      about="Instances that programs have registered. Readers get only the healthy ones."
    >
      <input
        type="search"
        aria-label="Prefix of services for gRPC"
        placeholder="Prefix of gRPC services…"
        value={grpcPrefix}
        onInput={({ currentTarget }) => setGrpcPrefix(currentTarget.value)}
      />
      {services.restricted.length > 0 && (
        <NotAllowed>
          Services and instances may be missing here: you may not read all keys below{" "}
          {services.restricted.join(" and ")}.
        </NotAllowed>
      )}
      <Loaded from={services}>
        {({ services: found, leases }) =>
          found.length === 0 ? (
            <Empty title={services.restricted.length > 0 ? "No services that you may read" : "No services"}>
              Register one: <code>quorate service register shop 10.0.0.7:8080 --check-http …</code>
            </Empty>
          ) : (
            <Card title={summaryOf(found)}>
              <Table
                label="Services"
                rows={found}
                keyOf={({ name }) => name}
                columns={[
                  {
                    title: "Service",
                    sortBy: ({ name }) => name,
                    cell: ({ name }) => <bdi class="cell-name">{name}</bdi>,
                  },
                  {
                    title: "State",
                    sortBy: ({ instances }) => instances.length,
                    cell: (service) => <State {...service} />,
                  },
                  { title: "Instances", cell: (service) => <Instances {...{ service, leases }} /> },
                  { title: "Read by", cell: (service) => service.formats.join(", ") || undefined },
                ]}
              />
            </Card>
          )
        }
      </Loaded>
    </Page>
  );
}

/** Loads the leases, which show when the entries expire. */
async function leasesOf(ids: readonly string[], signal: AbortSignal): Promise<readonly LeaseView[]> {
  try {
    return await loadEachLease(ids, signal);
  } catch (error) {
    // A user who may read the services alone sees no leases.
    if (isDenied(error)) return [];
    throw error;
  }
}

function summaryOf(services: readonly Service[]): string {
  const down = services.filter(({ instances }) => instances.length === 0).length;
  const all = services.length === 1 ? "1 service" : `${services.length} services`;
  return down === 0 ? `${all}, each with a healthy instance` : `${down} of ${all} without a healthy instance`;
}

function State(service: Service) {
  const { instances, unavailable = [] } = service;
  const healthy = instances.length;
  if (isDown(service)) return <Badge kind="bad">no healthy instance</Badge>;
  if (healthy === 0) return <Badge kind="warn">no instances</Badge>;
  if (unavailable.length > 0)
    return <Badge kind="warn">{`${healthy} of ${healthy + unavailable.length} healthy`}</Badge>;
  return <Badge kind="good">{healthy === 1 ? "1 instance" : `${healthy} instances`}</Badge>;
}

function Instances({ service, leases }: { readonly service: Service; readonly leases: LeasesById }) {
  const { instances, unavailable = [], gone } = service;
  return (
    <ul class="items long">
      {unavailable.slice(0, shownMax).map((instance) => (
        <Unavailable key={`${instance.machine} ${instance.address}`} {...instance} />
      ))}
      {unavailable.length > shownMax && (
        <li>and {unavailable.length - shownMax} more that are not healthy</li>
      )}
      {instances.slice(0, shownMax).map(({ address, hostName }) => (
        <li key={address}>
          <Location {...{ address, hostName }} />{" "}
          <span class="quiet">{renewalText(service.leases.get(address), leases)}</span>
        </li>
      ))}
      {instances.length > shownMax && <li>and {instances.length - shownMax} more</li>}
      {gone.slice(0, goneShownMax).map(({ address, sinceMs }, at) => (
        <li key={at} class="quiet">
          <bdi>{address}</bdi> gone{sinceMs !== undefined && `, ${durationText(Date.now() - sinceMs)} ago`}
        </li>
      ))}
      {gone.length > goneShownMax && <li class="quiet">and more that are gone</li>}
    </ul>
  );
}

function Unavailable({ address, hostName, state, reason, sinceMs }: UnavailableInstance) {
  const time = state === "unknown" ? "" : ` for ${durationText(Date.now() - sinceMs)}`;
  return (
    <li>
      <Location {...{ address, hostName }} />{" "}
      <Badge kind={state === "draining" ? "accent" : "bad"}>{state + time}</Badge> <bdi>{reason}</bdi>
    </li>
  );
}

function Location({
  address,
  hostName,
}: {
  readonly address: string;
  readonly hostName: string | undefined;
}) {
  return (
    <>
      <bdi>{address}</bdi>
      {hostName && (
        <span class="quiet">
          {" "}
          on <bdi>{hostName}</bdi>
        </span>
      )}
    </>
  );
}

function renewalText(lease: string | undefined, leases: LeasesById): string {
  if (lease === undefined) return "";
  if (lease === "0") return "stays until somebody deletes it";
  const found = leases.get(lease);
  return found ? `expires in ${durationText(found.leftSeconds * 1_000)} unless it is renewed` : "";
}
