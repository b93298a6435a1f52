/** Dialogs that change a user. */
import { useState } from "preact/hooks";
import { call } from "../api/gateway.js";
import { Question } from "../parts/dialog.js";
import { DialogButton } from "../parts/dialog-button.js";
import type { Role, User } from "./users-data.js";

interface FormProps {
  readonly onChanged: () => void;
  readonly onClose: () => void;
}

export function NewUser(props: Omit<FormProps, "onClose"> & { readonly roles: readonly Role[] }) {
  return (
    <DialogButton label="Add…">{(onClose) => <NewUserForm {...props} onClose={onClose} />}</DialogButton>
  );
}

function NewUserForm({ roles, onChanged, onClose }: FormProps & { readonly roles: readonly Role[] }) {
  const [name, setName] = useState("");
  const [password, setPassword] = useState("");
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const add = async (): Promise<void> => {
    await call("auth/user/add", { name, password, options: { no_password: password === "" } });
    for (const role of chosen) await call("auth/user/grant", { user: name, role });
    onChanged();
  };
  return (
    <Question title="Add a user" action="Add" isHarmless isBlocked={name === ""} run={add} onClose={onClose}>
      <div class="form">
        <label class="field">
          Name
          <input
            value={name}
            autocomplete="off"
            onInput={({ currentTarget }) => setName(currentTarget.value)}
          />
        </label>
        <PasswordField value={password} onChange={setPassword} />
        <p class="quiet">Without a password, the user logs in with a client certificate of this name.</p>
        <RoleChoice {...{ roles, chosen }} onChange={setChosen} />
      </div>
    </Question>
  );
}

function PasswordField({
  value,
  onChange,
}: {
  readonly value: string;
  readonly onChange: (value: string) => void;
}) {
  return (
    <label class="field">
      Password
      <input
        type="password"
        autocomplete="new-password"
        value={value}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
    </label>
  );
}

interface RoleChoiceProps {
  readonly roles: readonly Role[];
  readonly chosen: readonly string[];
  readonly onChange: (chosen: readonly string[]) => void;
}

function RoleChoice({ roles, chosen, onChange }: RoleChoiceProps) {
  // The role root exists from the start, and is in no list before somebody has it.
  const names = [...new Set(["root", ...roles.map(({ name }) => name)])];
  return (
    <fieldset class="field">
      <legend>Roles</legend>
      {names.map((name) => (
        <label key={name} class="row">
          <input
            type="checkbox"
            checked={chosen.includes(name)}
            onChange={({ currentTarget: { checked } }) =>
              onChange(checked ? [...chosen, name] : chosen.filter((other) => other !== name))
            }
          />
          {name}
          {name === "root" && <span class="quiet">may do everything</span>}
        </label>
      ))}
    </fieldset>
  );
}

interface UserProps {
  readonly user: User;
  readonly onChanged: () => void;
}

export function ChangeRoles(props: UserProps & { readonly roles: readonly Role[] }) {
  return (
    <DialogButton label="Roles…">{(onClose) => <RolesForm {...props} onClose={onClose} />}</DialogButton>
  );
}

function RolesForm({
  user,
  roles,
  onChanged,
  onClose,
}: UserProps & FormProps & { readonly roles: readonly Role[] }) {
  const [chosen, setChosen] = useState(user.roles);
  const granted = chosen.filter((role) => !user.roles.includes(role));
  const revoked = user.roles.filter((role) => !chosen.includes(role));
  const change = async (): Promise<void> => {
    for (const role of granted) await call("auth/user/grant", { user: user.name, role });
    for (const role of revoked) await call("auth/user/revoke", { name: user.name, role });
    onChanged();
  };
  return (
    <Question
      title={`Roles of ${user.name}`}
      action={revoked.length === 0 ? "Save" : `Take ${revoked.join(", ")} away`}
      isHarmless={revoked.length === 0}
      isBlocked={granted.length + revoked.length === 0}
      run={change}
      onClose={onClose}
    >
      <RoleChoice {...{ roles, chosen }} onChange={setChosen} />
      {revoked.length > 0 && (
        <p>
          Programs that log in as {user.name} <strong>lose at once</strong> what {revoked.join(", ")} allows.
        </p>
      )}
    </Question>
  );
}

export function Password(props: UserProps) {
  return (
    <DialogButton label="Password…">
      {(onClose) => <PasswordForm {...props} onClose={onClose} />}
    </DialogButton>
  );
}

function PasswordForm({ user, onChanged, onClose }: UserProps & FormProps) {
  const [password, setPassword] = useState("");
  return (
    <Question
      title={`New password for ${user.name}`}
      action="Change the password"
      isBlocked={password === ""}
      run={async () => {
        await call("auth/user/changepw", { name: user.name, password });
        onChanged();
      }}
      onClose={onClose}
    >
      <p>Programs with the old password lose their access at once.</p>
      <PasswordField value={password} onChange={setPassword} />
    </Question>
  );
}
