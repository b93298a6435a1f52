/** The rules of a group of machines. */
import { useState } from "preact/hooks";
import {
  defaultSettings,
  type Group,
  type GroupSettings,
  settingsProblem,
} from "../../../src/fleet/rules/group.js";
import { readIdentity } from "../../../src/fleet/rules/identity.js";
import { Question } from "../parts/dialog.js";
import { DialogButton } from "../parts/dialog-button.js";
import { Notice } from "../parts/states.js";
import { addGroup, changeGroup } from "./reboots-data.js";

const secondMs = 1_000;
const minuteMs = 60_000;

interface RulesProps {
  readonly settings: GroupSettings;
  readonly onChange: (settings: GroupSettings) => void;
}

function Rules({ settings, onChange }: RulesProps) {
  const problem = settingsProblem(settings);
  return (
    <div class="form">
      <NumberField
        label="Machines that may reboot at once"
        value={settings.slots ?? 1}
        onChange={(slots) => onChange({ ...settings, slots })}
      />
      <NumberField
        label="Pause after a machine came back, in minutes"
        value={settings.pauseMs / minuteMs}
        onChange={(minutes) => onChange({ ...settings, pauseMs: Math.round(minutes * minuteMs) })}
      />
      <NumberField
        label="Time to drain, in seconds: a machine reboots this long after its instances have left discovery"
        value={settings.drainMs / secondMs}
        onChange={(seconds) => onChange({ ...settings, drainMs: Math.round(seconds * secondMs) })}
      />
      <label class="field">
        Only at these times, one in a line (empty: any time)
        <textarea
          rows={2}
          placeholder="Mon-Fri 22:00-04:00"
          defaultValue={settings.windows.join("\n")}
          onInput={({ currentTarget: { value } }) =>
            onChange({ ...settings, windows: value.split("\n").filter((line) => line.trim() !== "") })
          }
        />
      </label>
      <label class="field">
        Time zone
        <input
          value={settings.timeZone}
          onInput={({ currentTarget }) => onChange({ ...settings, timeZone: currentTarget.value })}
        />
      </label>
      <NumberField
        label="Time until a machine is overdue, in minutes"
        value={settings.overdueMs / minuteMs}
        onChange={(minutes) => onChange({ ...settings, overdueMs: Math.round(minutes * minuteMs) })}
      />
      <label class="row">
        <input
          type="checkbox"
          checked={settings.freeOverdue}
          onChange={({ currentTarget }) => onChange({ ...settings, freeOverdue: currentTarget.checked })}
        />
        Free the slot of an overdue machine
      </label>
      {problem && <Notice kind="warn">{problem}</Notice>}
    </div>
  );
}

function NumberField({
  label,
  value,
  onChange,
}: {
  readonly label: string;
  readonly value: number;
  readonly onChange: (value: number) => void;
}) {
  // The field keeps what is typed, also if it is empty or ends in a point.
  const [first] = useState(value);
  return (
    <label class="field">
      {label}
      <input
        type="number"
        min="0"
        defaultValue={first}
        onInput={({ currentTarget }) => onChange(currentTarget.valueAsNumber)}
      />
    </label>
  );
}

interface FormProps {
  readonly onChanged: () => void;
  readonly onClose: () => void;
}

export function GroupRules(props: Omit<FormProps, "onClose"> & { readonly group: Group }) {
  return (
    <DialogButton label="Rules…">{(onClose) => <RulesForm {...props} onClose={onClose} />}</DialogButton>
  );
}

function RulesForm({ group: polled, onChanged, onClose }: FormProps & { readonly group: Group }) {
  const [group] = useState(polled);
  const current = { ...group.settings, slots: group.semaphore.slots };
  const [settings, setSettings] = useState<GroupSettings>(current);
  return (
    <Question
      title={`Rules of ${group.name}`}
      action="Save"
      isHarmless
      isBlocked={settingsProblem(settings) !== undefined}
      run={() => changeGroup(group, settings).then(onChanged)}
      onClose={onClose}
    >
      <Rules settings={settings} onChange={setSettings} />
    </Question>
  );
}

export function NewGroup(props: Omit<FormProps, "onClose">) {
  return (
    <DialogButton label="Add a group…">
      {(onClose) => <NewGroupForm {...props} onClose={onClose} />}
    </DialogButton>
  );
}

function NewGroupForm({ onChanged, onClose }: FormProps) {
  const [name, setName] = useState("");
  const [settings, setSettings] = useState<GroupSettings>({ ...defaultSettings, slots: 1 });
  const checked = readIdentity(JSON.stringify({ client_params: { id: "any", group: name } }));
  return (
    <Question
      title="Add a group of machines"
      action="Add"
      isHarmless
      isBlocked={"kind" in checked || settingsProblem(settings) !== undefined}
      run={() => addGroup(name, settings).then(onChanged)}
      onClose={onClose}
    >
      <div class="form">
        <label class="field">
          Name
          <input value={name} onInput={({ currentTarget }) => setName(currentTarget.value)} />
        </label>
        {name !== "" && "kind" in checked && <Notice kind="warn">{checked.text}</Notice>}
      </div>
      <Rules settings={settings} onChange={setSettings} />
    </Question>
  );
}
