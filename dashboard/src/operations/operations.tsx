import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { bytesText } from "../../../src/base/text/quantities.js";
import { fromBase64 } from "../api/bytes.js";
import { loadCluster } from "../api/cluster.js";
import { call, stream } from "../api/gateway.js";
import { download } from "../download.js";
import { nameOf } from "../members/member-text.js";
import { Card, Page } from "../parts/page.js";
import { Notice } from "../parts/states.js";
import type { PanelProps } from "../shell/panel-props";
import { Compact } from "./compact.js";

/** The page of occasional maintenance tasks, each with a description of its effect. */
export function Operations({ readOnly }: PanelProps) {
  return (
    <Page title="Operations">
      <div class="cards">
        <Operation title="Back up" label="Download a backup" run={backUp}>
          Saves a snapshot, a file that etcdutl and quorate restore. It also has the users, with the hashes of
          their passwords.
        </Operation>
        <Card title="Compact">
          <Compact readOnly={readOnly} />
        </Card>
        {!readOnly && (
          <Operation title="Defragment" label="Defragment" run={defragment}>
            Gives free space back to the file system, on one member after the other. Requests continue, and
            nothing is lost.
          </Operation>
        )}
      </div>
    </Page>
  );
}

interface OperationProps {
  readonly title: string;
  /** The text of the button. */
  readonly label: string;
  readonly children: ComponentChildren;
  /** Returns what to say afterwards. */
  readonly run: (progress: (text: string) => void) => Promise<string>;
}

function Operation({ title, label, children, run }: OperationProps) {
  const [isRunning, setRunning] = useState(false);
  const [outcome, setOutcome] = useState("");
  const [problem, setProblem] = useState<string>();
  const start = async (): Promise<void> => {
    setRunning(true);
    setProblem(undefined);
    try {
      setOutcome(await run(setOutcome));
    } catch (error) {
      setOutcome("");
      setProblem((error as Error).message);
    }
    setRunning(false);
  };
  return (
    <Card title={title}>
      <p>{children}</p>
      {problem && <Notice kind="bad">{problem}</Notice>}
      <p class="row">
        <button type="button" disabled={isRunning} onClick={start}>
          {label}
        </button>
        <output>{outcome}</output>
      </p>
    </Card>
  );
}

async function defragment(progress: (text: string) => void): Promise<string> {
  const { members } = await loadCluster(new AbortController().signal);
  for (const member of members) {
    progress(`${nameOf(member)}…`);
    await call("maintenance/defragment", {}, { endpoint: member.urls[0] });
  }
  return "Defragmented";
}

async function backUp(progress: (text: string) => void): Promise<string> {
  const parts: Uint8Array<ArrayBuffer>[] = [];
  let bytes = 0;
  for await (const { blob } of stream<{ readonly blob?: string }>("maintenance/snapshot", {}, {})) {
    const part = fromBase64(blob);
    parts.push(part);
    bytes += part.length;
    progress(bytesText(bytes));
  }
  download("snapshot.db", new Blob(parts, { type: "application/octet-stream" }));
  return `Saved ${bytesText(bytes)}`;
}
