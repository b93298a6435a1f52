import { useState } from "preact/hooks";
import { prefixEnd, utf8 } from "../api/bytes.js";
import { useRights } from "../api/rights.js";
import { AuditList } from "../keys/who-changed.js";
import { NeedsRoot } from "../parts/not-allowed.js";
import { Card, Page } from "../parts/page.js";
import type { AuditQuery } from "./audit-data.js";

const everything: AuditQuery = { keys: undefined, user: "", all: false };

/** The page that searches the audit logs of all members. */
export function Audit() {
  return (
    <Page title="Audit" about="Who changed what, from the audit logs of all members.">
      {useRights().isAdmin ? <AuditSearch /> : <NeedsRoot to="read the audit log" />}
    </Page>
  );
}

function AuditSearch() {
  const [query, setQuery] = useState(everything);
  /** Each search begins again, also with the same query. */
  const [searches, setSearches] = useState(0);
  const search = (event: SubmitEvent): void => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const key = utf8(String(fields.get("key")));
    const end = fields.has("prefix") ? prefixEnd(key) : new Uint8Array();
    setSearches(searches + 1);
    setQuery({
      keys: key.length === 0 ? undefined : { key, end },
      user: String(fields.get("user")),
      all: fields.has("all"),
    });
  };
  return (
    <>
      <Card title="Find">
        <form class="row find" onSubmit={search}>
          <input
            type="search"
            class="rest"
            name="key"
            aria-label="Key"
            placeholder="A key, or its beginning"
          />
          <input name="user" aria-label="User" placeholder="Any user" autocomplete="off" />
          <label class="row">
            <input type="checkbox" name="prefix" defaultChecked />
            All keys with this prefix
          </label>
          <label class="row">
            <input type="checkbox" name="all" />
            Include failed calls
          </label>
          <button type="submit" class="primary">
            Search
          </button>
        </form>
      </Card>
      <Card title="Calls, the newest first">
        <AuditList key={searches} query={query} />
      </Card>
    </>
  );
}
