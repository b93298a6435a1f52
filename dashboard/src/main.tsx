/** The dashboard of a cluster: a page that uses the JSON API as any other client. */
import { render } from "preact";
import { loadSettings } from "./api/settings.js";
import { App } from "./shell/app.js";

const { readOnly } = await loadSettings();
const place = document.getElementById("app")!;
place.textContent = "";
render(<App readOnly={readOnly} />, place);
