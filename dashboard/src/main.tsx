/** The dashboard of a cluster: a page that uses the JSON API as any other client. */
import { render } from "preact";
import { connect } from "./api/connection.js";
import { settings } from "./api/settings.js";
import { ignoreRepeatedPresses } from "./parts/action.js";
import { guardAddress } from "./shell/address.js";
import { App } from "./shell/app.js";

guardAddress();
ignoreRepeatedPresses();
await connect();
const place = document.getElementById("app")!;
place.textContent = "";
render(<App readOnly={settings().readOnly} />, place);
