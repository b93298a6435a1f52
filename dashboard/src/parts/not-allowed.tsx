/** Says in words why a page lacks something that the user may not do. */
import type { ComponentChildren } from "preact";
import { useRights } from "../api/rights.js";

export function NotAllowed({ children }: { readonly children: ComponentChildren }) {
  const { user } = useRights();
  return (
    <p class="notice quiet" role="status">
      {children} {user !== undefined && `You are logged in as ${user}.`}
    </p>
  );
}

/** `to` completes "Only users with the role root may …". */
export function NeedsRoot({ to }: { readonly to: string }) {
  return <NotAllowed>Only users with the role root may {to}.</NotAllowed>;
}
