/** The program of the bystanders' process. It answers each message with the result of that method, and crashes on an error. */
import { Bystanders } from "./bystanders.js";

const bystanders = new Bystanders();
process.once("disconnect", () => process.exit());
process.on("message", async ([method, ...args]: [keyof Bystanders, ...unknown[]]) => {
  process.send!({ result: await Reflect.apply(bystanders[method], bystanders, args) });
});
// A message that arrives while the modules load would be lost.
process.send!({});
