/** Users, what their roles allow, and the limits of what they use. */

import { call, findSession } from "../api/gateway.js";
import { usePolled } from "../api/polled.js";
import { AskFirst } from "../parts/dialog.js";
import { Card, Page } from "../parts/page.js";
import { Empty, Loaded, Notice } from "../parts/states.js";
import { Table } from "../parts/table.js";
import type { PanelProps } from "../shell/panel-props";
import { LimitCard } from "./limits.js";
import type { UsersCardProps } from "./roles";
import { RoleCard } from "./roles.js";
import { ChangeRoles, NewUser, Password } from "./user-forms.js";
import { loadUsers, type User } from "./users-data.js";

const intervalMs = 10_000;

export function Users({ readOnly }: PanelProps) {
  const users = usePolled(loadUsers, intervalMs);
  return (
    <Page title="Users" about="Users log in. Their roles say which keys they may read and write.">
      <Loaded from={users}>
        {(data) => {
          const props = { data, readOnly, onChanged: users.refresh };
          return (
            <>
              <Authentication {...props} />
              <div class="cards">
                <UserCard {...props} />
                <RoleCard {...props} />
              </div>
              <LimitCard readOnly={readOnly} />
            </>
          );
        }}
      </Loaded>
    </Page>
  );
}

/** Says if users count at all. */
function Authentication({ data: { isEnabled, users }, readOnly, onChanged }: UsersCardProps) {
  const turn = async (path: string): Promise<void> => {
    await call(path, {});
    await findSession();
    onChanged();
  };
  const hasRoot = users.some(({ name, roles }) => name === "root" && roles.includes("root"));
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
            run={() => turn("auth/disable")}
          >
            <p>
              <strong>Whoever reaches a member may then read and change everything.</strong> The{" "}
              {users.length} users and their roles stay, and apply again when you enable it.
            </p>
          </AskFirst>
        )}
        {!readOnly && !isEnabled && hasRoot && (
          <AskFirst
            label="Enable authentication…"
            title="Enable authentication?"
            safe="Not yet"
            action="Enable"
            run={() => turn("auth/enable")}
          >
            <p>
              <strong>Programs without a user are refused from then on.</strong> You must log in too: have the
              password of root at hand.
            </p>
          </AskFirst>
        )}
      </div>
    </Notice>
  );
}

function UserCard({ data, readOnly, onChanged }: UsersCardProps) {
  const actions = (user: User) => (
    <div class="actions">
      <ChangeRoles {...{ user, roles: data.roles, onChanged }} />
      <Password {...{ user, onChanged }} />
      <DeleteUser {...{ user, onChanged }} />
    </div>
  );
  return (
    <Card title="Users" aside={!readOnly && <NewUser {...{ roles: data.roles, onChanged }} />}>
      {data.users.length === 0 && <Empty title="There are no users" />}
      {data.users.length > 0 && (
        <Table
          label="Users"
          rows={data.users}
          keyOf={({ name }) => name}
          columns={[
            { title: "User", sortBy: ({ name }) => name, cell: ({ name }) => name },
            { title: "Roles", cell: ({ roles }) => roles.join(", ") || "none: it may do nothing" },
            ...(readOnly ? [] : [{ title: "", cell: actions }]),
          ]}
        />
      )}
    </Card>
  );
}

function DeleteUser({ user, onChanged }: { readonly user: User; readonly onChanged: () => void }) {
  return (
    <AskFirst
      label="Delete…"
      title={`Delete the user ${user.name}?`}
      safe="Keep the user"
      action={`Delete ${user.name}`}
      run={() => call("auth/user/delete", { name: user.name }).then(onChanged)}
    >
      <p>
        <strong>Every program that logs in as {user.name} is refused at once.</strong> The password and the{" "}
        {user.roles.length === 1 ? "role" : `${user.roles.length} roles`} of the user are lost; the keys that
        it has written stay.
      </p>
    </AskFirst>
  );
}
