/** The answers of our zones, with their response codes. */
import type { Answer } from "dns-packet";
import {
  Lookup,
  type LookupDeps,
  type LookupOptions,
  type Records,
  type RecordsWithAddresses,
  zoneOf,
} from "./lookup.js";
import { emptyReply, type Question, type Reply, ResponseCode } from "./message.js";

interface ZoneAnswersDeps extends LookupDeps {
  /** Seconds since 1970. */
  nowSeconds(): number;
}

/** CoreDNS's values for the record that each negative answer has. Clients remember such an answer for `minimum` seconds. */
const authority = { refresh: 7_200, retry: 1_800, expire: 86_400, minimum: 30 };

/** Answers a query from the records. Names outside of our zones are refused, so this is no open resolver. */
export function answerQuestion(question: Question, options: LookupOptions, deps: ZoneAnswersDeps): Reply {
  const zone = zoneOf(options.zones, question.name);
  if (zone === undefined) return emptyReply(ResponseCode.Refused);
  const zoneRecord: Answer = {
    type: "SOA",
    name: zone,
    ttl: authority.minimum,
    data: {
      mname: `ns.dns.${zone}`,
      rname: `hostmaster.${zone}`,
      serial: deps.nowSeconds(),
      ...authority,
    },
  };
  const lookup = new Lookup(options, deps);
  const found =
    question.type === "SOA" ? { records: [zoneRecord], addresses: [] } : findAnswers(question, zone, lookup);
  const truncated = lookup.budget.isExceeded;
  // The records that were left out may have the answer, and clients would cache a negative one.
  if (truncated && (typeof found === "string" || found.records.length === 0))
    return emptyReply(ResponseCode.ServerFailure);
  const reply = { ...emptyReply(ResponseCode.NoError), authoritative: true, truncated };
  // The zone's own name exists, also without a name server or any other record.
  const isUnknown = found === "none" && question.name.toLowerCase() !== zone;
  if (isUnknown) return { ...reply, code: ResponseCode.NameError, authorities: [zoneRecord] };
  if (found === "damaged") return { ...reply, code: ResponseCode.ServerFailure, authorities: [zoneRecord] };
  if (found === "none" || found.records.length === 0) return { ...reply, authorities: [zoneRecord] };
  return { ...reply, answers: found.records, additionals: found.addresses };
}

function findAnswers({ name, type }: Question, zone: string, lookup: Lookup): Records<RecordsWithAddresses> {
  switch (type) {
    case "A":
    case "AAAA":
    case "TXT":
      return alone(lookup.follow(name, type, zone));
    case "CNAME":
      return alone(lookup.alias(name));
    case "PTR":
      return alone(lookup.pointers(name));
    case "SRV":
      return lookup.services(name, zone);
    case "MX":
      return lookup.mailServers(name, zone);
    case "NS":
      if (name.toLowerCase() === zone) return lookup.nameServers(name, zone);
      break;
  }
  // There are no records of other types. The code still says whether the name exists.
  const found = lookup.follow(name, "A", zone);
  return typeof found === "string" ? found : { records: [], addresses: [] };
}

function alone(records: Records): Records<RecordsWithAddresses> {
  return typeof records === "string" ? records : { records, addresses: [] };
}
