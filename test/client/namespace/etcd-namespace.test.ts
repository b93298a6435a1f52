/** Namespaces on a real etcd. */
import { describe } from "vitest";
import { etcdVersion, startEtcd } from "../real-etcd.js";
import { testNamespaces } from "./namespace-suite.js";

const reason = etcdVersion === undefined ? " (skipped: no etcd here)" : "";

describe.skipIf(etcdVersion === undefined)(`namespaces${reason}`, () => testNamespaces(() => startEtcd()));
