/**
 * A process that ends the program of `lock` when the command dies, even by SIGKILL: then its standard input closes. Nobody renews the lock
 * from then on. The arguments are those of `terminateTree`: the program's id, and its marks as JSON.
 */
import { terminateTree } from "./process-tree.js";

const [pid, marks] = process.argv.slice(2);
process.stdin.once("close", () => terminateTree(Number(pid), JSON.parse(marks!))).resume();
