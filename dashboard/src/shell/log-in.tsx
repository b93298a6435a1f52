/** The login, where the cluster has users. */
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { certificateUser, findSession, logIn, logInByCertificate, logOut } from "../api/gateway.js";
import { onSession, type Session, session } from "../api/session.js";
import { Card, Page } from "../parts/page.js";
import { Notice } from "../parts/states.js";

function useSession(): Session {
  const [shown, setShown] = useState(session);
  useEffect(() => {
    // It can have changed since the first look.
    setShown(session());
    return onSession(setShown);
  }, []);
  return shown;
}

/** The logout button, with the user's name. Renders nothing if nobody is logged in. */
export function LoggedIn() {
  const shown = useSession();
  if (shown.kind !== "loggedIn") return null;
  // A page cannot make the browser forget a certificate.
  const text = shown.token === undefined ? `Switch from ${shown.user}` : `Log out ${shown.user}`;
  return (
    <button type="button" title={text} onClick={logOut}>
      {text}
    </button>
  );
}

/** Shows the page to those who may see it: while the cluster asks for a user, there is a form in its place. */
export function RequireLogIn({ children }: { readonly children: ComponentChildren }) {
  const shown = useSession();
  useEffect(() => {
    void findSession();
  }, []);
  if (shown.kind === "unknown") return <output class="state">Loading…</output>;
  return shown.kind === "loggedOut" ? <LogInForm {...shown} /> : children;
}

function LogInForm({ user, hasEnded }: Extract<Session, { readonly kind: "loggedOut" }>) {
  const [isRunning, setRunning] = useState(false);
  const [problem, setProblem] = useState<string>();
  const certified = certificateUser();
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    setRunning(true);
    setProblem(undefined);
    try {
      await logIn(String(fields.get("name")), String(fields.get("password")));
    } catch (error) {
      setProblem((error as Error).message);
      setRunning(false);
    }
  };
  return (
    <Page title="Log in">
      <div class="log-in">
        <Card title="This cluster has users">
          <form class="form" onSubmit={submit}>
            {hasEnded && !problem && <Notice kind="quiet">Your session has ended.</Notice>}
            {problem && <Notice kind="bad">{problem}</Notice>}
            <label class="field">
              User
              <input
                name="name"
                autocomplete="username"
                defaultValue={user}
                autofocus={user === ""}
                required
              />
            </label>
            <label class="field">
              Password
              <input
                name="password"
                type="password"
                autocomplete="current-password"
                autofocus={user !== ""}
              />
            </label>
            <button type="submit" class="primary" disabled={isRunning}>
              Log in
            </button>
            {certified !== undefined && (
              <button type="button" onClick={() => logInByCertificate(certified)}>
                Use the certificate of {certified}
              </button>
            )}
          </form>
        </Card>
      </div>
    </Page>
  );
}
