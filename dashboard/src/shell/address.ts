/** The address can name a key of the user. After a logout, neither the present address nor the Back button shows it. */
import { holdUserData } from "../api/session.js";

const storageKey = "quorate logout";

/** Each entry of the tab's history has the time of its last visit as its state. */
function checkAddress(): void {
  const visitedMs = (history.state as number | null) ?? Number.POSITIVE_INFINITY;
  const isOfLastUser = visitedMs <= Number(sessionStorage.getItem(storageKey));
  const address = isOfLastUser ? location.hash.split("/")[0]! : location.hash;
  history.replaceState(Date.now(), "", location.pathname + address);
}

export function guardAddress(): void {
  checkAddress();
  addEventListener("popstate", checkAddress);
  holdUserData({
    forget() {
      sessionStorage.setItem(storageKey, String(Date.now()));
      checkAddress();
    },
  });
}
