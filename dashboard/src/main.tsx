/** The dashboard of a cluster: a page that uses the JSON API as any other client. */
import { render } from "preact";
import { App } from "./shell/app.js";

const { readOnly } = (await (await fetch("settings")).json()) as { readonly readOnly: boolean };
const place = document.getElementById("app")!;
place.textContent = "";
render(<App readOnly={readOnly} />, place);
