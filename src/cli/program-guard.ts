/**
 * A process that ends the program of `lock` when the command dies, even by SIGKILL: then its standard input closes. Nobody renews the lock
 * from then on. The argument is the program's marks as JSON, and the input is its id. Without an id, the marks alone find the program.
 */
import { text } from "node:stream/consumers";
import { terminateTree } from "./process-tree.js";

const pid = await text(process.stdin);
terminateTree(pid === "" ? undefined : Number(pid), JSON.parse(process.argv[2]!));
