/** The dashboard of a cluster: a page that uses the JSON API as any other client. */
import { render } from "preact";
import { connect } from "./api/connection.js";
import { settings } from "./api/settings.js";
import { keepFocus } from "./parts/keep-focus.js";
import { ignoreRepeatedPresses } from "./parts/repeated-presses.js";
import { guardAddress } from "./shell/address.js";
import { App } from "./shell/app.js";

guardAddress();
ignoreRepeatedPresses();
keepFocus();
await connect();
const place = document.getElementById("app")!;
place.textContent = "";
render(<App readOnly={settings().readOnly} />, place);
