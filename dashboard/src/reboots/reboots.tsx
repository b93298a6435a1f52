/** Machines that reboot one after the other, in groups. */

import { durationText } from "../../../src/base/text/quantities.js";
import { quorumPrefix } from "../../../src/fleet/rules/quorum.js";
import { airlockPrefix, groupsPrefix } from "../../../src/fleet/rules/semaphore.js";
import type { MachineStatus } from "../../../src/fleet/rules/status.js";
import { prefixEnd, utf8 } from "../api/bytes.js";
import { usePolled } from "../api/polled.js";
import { useRights } from "../api/rights.js";
import { AskFirst } from "../parts/dialog.js";
import { NotAllowed } from "../parts/not-allowed.js";
import { Card, Page } from "../parts/page.js";
import { Badge, Empty, Loaded, Notice, type Tone } from "../parts/states.js";
import { Table } from "../parts/table.js";
import type { PanelProps } from "../shell/panel-props";
import { GroupRules, NewGroup } from "./reboot-rules.js";
import { freeSlot, type GroupView, loadReboots, removeGroup } from "./reboots-data.js";

const intervalMs = 5_000;
/** The page changes no record of an instance. */
const written = [groupsPrefix, quorumPrefix];

interface GroupProps extends GroupView {
  readonly readOnly: boolean;
  readonly onChanged: () => void;
}

export function Reboots(props: PanelProps) {
  const below = (prefix: string) => [utf8(prefix), prefixEnd(utf8(prefix))] as const;
  const { mayRead, mayWrite } = useRights();
  const mayChange = mayRead(...below(airlockPrefix)) && written.every((one) => mayWrite(...below(one)));
  const readOnly = props.readOnly || !mayChange;
  const reboots = usePolled(loadReboots, intervalMs);
  return (
    <Page
      title="Reboots"
      about="Machines ask here before they reboot, so that only a few are away at once."
      actions={!readOnly && <NewGroup onChanged={reboots.refresh} />}
    >
      <Loaded from={reboots} denied={`Only users who may read ${airlockPrefix} may see the groups.`}>
        {({ groups, problems }) => (
          <>
            {readOnly && !props.readOnly && (
              <NotAllowed>Only users who may write {written.join(" and ")} may change the groups.</NotAllowed>
            )}
            {problems.map((problem) => (
              <Notice key={problem} kind="bad">
                {problem}
              </Notice>
            ))}
            {groups.length === 0 && (
              <Empty title="No machine has asked yet">
                Point Zincati to a member's FleetLock URL, or use <code>quorate reboot lock</code>.
              </Empty>
            )}
            {groups.map((view) => (
              <GroupCard key={view.group.name} {...view} readOnly={readOnly} onChanged={reboots.refresh} />
            ))}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function GroupCard({ group, machines, readOnly, onChanged }: GroupProps) {
  const { name, semaphore, settings } = group;
  const free = Math.max(0, semaphore.slots - semaphore.holders.length);
  const release = (status: MachineStatus) =>
    status.state !== "waits" && <Free {...{ status, onChanged }} group={name} />;
  const times =
    settings.windows.length === 0 ? "at any time" : `${settings.windows.join(", ")} (${settings.timeZone})`;
  const pause = settings.pauseMs > 0 ? `, ${durationText(settings.pauseMs)} apart` : "";
  const drain = `, ${durationText(settings.drainMs)} to drain`;
  return (
    <Card
      title={name}
      aside={
        !readOnly && (
          <div class="actions">
            <GroupRules {...{ group, onChanged }} />
            {semaphore.holders.length === 0 && <Delete {...{ group: name, onChanged }} />}
          </div>
        )
      }
    >
      <p class="quiet inset">{`${free} of ${semaphore.slots} slots free, ${times}${pause}${drain}`}</p>
      {machines.length === 0 && <Empty title="No machine reboots or waits" />}
      {machines.length > 0 && (
        <Table
          label={`Machines of ${name}`}
          rows={machines}
          keyOf={({ machine }) => machine}
          columns={[
            { title: "Machine", cell: (status) => <Machine {...status} /> },
            { title: "State", cell: (status) => <State {...status} /> },
            ...(readOnly ? [] : [{ title: "", cell: release }]),
          ]}
        />
      )}
    </Card>
  );
}

function Machine({ machine, host = machine }: MachineStatus) {
  return (
    <>
      <bdi class="cell-name">{host}</bdi> {host !== machine && <bdi class="cell-name quiet">{machine}</bdi>}
    </>
  );
}

/** `otherwise` is shown if the machine has no reason to wait. */
const states: Readonly<
  Record<MachineStatus["state"], { readonly kind: Tone; readonly text: string; readonly otherwise?: string }>
> = {
  waits: { kind: "quiet", text: "waits", otherwise: "gets a slot when it asks again" },
  drains: { kind: "accent", text: "drains", otherwise: "its instances leave discovery" },
  reboots: { kind: "accent", text: "reboots" },
  recovers: { kind: "warn", text: "recovers", otherwise: "is healthy again" },
  overdue: { kind: "bad", text: "has not come back" },
};

function State({ state, sinceMs, reason }: MachineStatus) {
  const { kind, text, otherwise } = states[state];
  const time = sinceMs === undefined ? "" : ` for ${durationText(Date.now() - sinceMs)}`;
  return (
    <span>
      <Badge kind={kind}>{text + time}</Badge> <bdi class="long">{reason || otherwise}</bdi>
    </span>
  );
}

interface ChangeProps {
  readonly group: string;
  readonly onChanged: () => void;
}

function Free({ group, status, onChanged }: ChangeProps & { readonly status: MachineStatus }) {
  const { machine, host = machine, state, reason } = status;
  return (
    <AskFirst
      label="Free…"
      title={`Free the slot of ${host}?`}
      safe="Let it keep the slot"
      action="Free the slot"
      run={() => freeSlot(group, machine).then(onChanged)}
    >
      {state === "recovers" && reason ? (
        <>
          <p class="long">
            {host} is back, but <bdi>{reason}</bdi>. Its slot becomes free as soon as its services are healthy
            again.
          </p>
          <p class="long">
            <strong>
              If you free it now, another machine of {group} may reboot, and the same update may break the
              service there too.
            </strong>{" "}
            Free it if the service was retired on {host}, or if the update is not the cause.
          </p>
        </>
      ) : (
        <p class="long">
          <strong>Another machine of {group} may then reboot.</strong>{" "}
          {state === "drains"
            ? `The instances of ${host} return to discovery. That does not cancel its request, so it may get a slot again at once.`
            : `If ${host} is still away, one more is away than you allow, and nothing waits for its services to recover. Free it if the machine is gone for good, or is back and did not say so.`}
        </p>
      )}
    </AskFirst>
  );
}

function Delete({ group, onChanged }: ChangeProps) {
  return (
    <AskFirst
      label="Delete…"
      title={`Delete the group ${group}?`}
      safe="Keep the group"
      action={`Delete ${group}`}
      run={() => removeGroup(group).then(onChanged)}
    >
      <p>
        <strong>Its rules and its history are lost</strong>, and its machines get no slot any more: they stay
        without updates that need a reboot.
      </p>
    </AskFirst>
  );
}
