/** Cells that the tables of members share. */
import type { MemberView } from "../../../src/diagnosis/cluster-view.js";

/** Shows a member's id in hexadecimal, as commands and logs print it. */
export function MemberId({ id }: Pick<MemberView, "id">) {
  return <code class="whole id">{BigInt(id).toString(16)}</code>;
}

/** A long host name may wrap between its labels. An IP address and a port stay whole. */
export function Addresses({ urls }: Pick<MemberView, "urls">) {
  return (
    <div>
      {urls.map((url) => (
        <code class="whole" key={url}>
          {url.split(/(?=\.[a-z])/i).map((part, at) => [part, <wbr key={at} />])}
        </code>
      ))}
    </div>
  );
}
