/** The least that Node.js does for a connection with a client certificate. Arguments: the port, and the files of CA, certificate and key. */
import { readFileSync } from "node:fs";
import { createServer } from "node:tls";

const [port, ...files] = process.argv.slice(2);
const [ca, cert, key] = files.map((file) => readFileSync(file));
const emptySettingsFrame = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);

createServer({ ca, cert, key, requestCert: true, ALPNProtocols: ["h2"], noDelay: true }, (socket) => {
  socket.on("error", () => socket.destroy()).resume();
  socket.write(emptySettingsFrame);
}).listen(Number(port), "127.0.0.1", () => console.log("ready"));
