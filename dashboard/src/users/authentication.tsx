/** Says if users count at all, and switches that. */
import { findSession, logIn, rpc } from "../api/gateway.js";
import { AskFirst, Question } from "../parts/dialog.js";
import { DialogButton } from "../parts/dialog-button.js";
import { Notice } from "../parts/states.js";
import { setPasswordWithoutLogin, useNewPassword } from "./password.js";
import type { UsersCardProps } from "./roles.js";
import { root } from "./users-data.js";

export function Authentication({ data: { isEnabled, users }, readOnly, onChanged }: UsersCardProps) {
  const disable = async (): Promise<void> => {
    await rpc("auth/disable", {});
    await findSession();
    onChanged();
  };
  const hasRoot = users.some(({ name, roles }) => name === root && roles.includes(root));
  return (
    <Notice kind={isEnabled ? "good" : "warn"}>
      <div class="row">
        <span class="rest">
          {isEnabled
            ? "Users must log in."
            : "Authentication is off: whoever reaches a member may read and change everything."}
          {!isEnabled && !hasRoot && " To change that, first add the user root with the role root."}
        </span>
        {!readOnly && isEnabled && (
          <AskFirst
            label="Disable authentication…"
            title="Disable authentication?"
            safe="Keep it enabled"
            action="Disable"
            run={disable}
          >
            <p>
              <strong>Whoever reaches a member may then read and change everything.</strong> The users and
              their roles stay, and apply again when you enable it.
            </p>
          </AskFirst>
        )}
        {!readOnly && !isEnabled && hasRoot && (
          <DialogButton label="Enable authentication…">
            {(onClose) => <EnableForm {...{ onChanged, onClose }} />}
          </DialogButton>
        )}
      </div>
    </Notice>
  );
}

/** A member checks no password while authentication is off, and afterwards it is too late. So the form sets the one that it logs in with. */
function EnableForm({
  onChanged,
  onClose,
}: {
  readonly onChanged: () => void;
  readonly onClose: () => void;
}) {
  const { fields, password = "" } = useNewPassword("Password of root");
  const run = async (): Promise<void> => {
    await setPasswordWithoutLogin(root, password);
    await rpc("auth/enable", {});
    await logIn(root, password);
    onChanged();
  };
  return (
    <Question
      title="Enable authentication?"
      safe="Not yet"
      action="Enable"
      isBlocked={password === ""}
      {...{ run, onClose }}
    >
      <p>
        <strong>Programs without a user are refused from then on.</strong> Somebody must still get in, so root
        needs a password. <strong>This one replaces any that it has,</strong> and the page logs in with it.
      </p>
      <p class="quiet">
        If root is to log in only with a client certificate, run <code>quorate auth enable</code> instead.
      </p>
      <div class="form">{fields}</div>
    </Question>
  );
}
