/** Runs scripts with configuration changes. Commands: simple, enter-joint, leave-joint. */

import {
  applySimpleChange,
  ConfChangeError,
  enterJoint,
  leaveJoint,
} from "../../../../src/core/raft/changes/compute.js";
import type { ConfChangeSingle } from "../../../../src/core/raft/changes/conf-change.js";
import { ConfChangeType } from "../../../../src/core/raft/changes/conf-change.js";
import { describeConfig } from "../../../../src/core/raft/changes/put-in-force.js";
import type { TrackedConfig } from "../../../../src/core/raft/tracker/tracker.js";
import { emptyConfState } from "../../../../src/core/raft/types.js";
import { etcdShares } from "../etcd-shares.js";
import { describeProgressMap } from "./describe.js";
import type { Command } from "./script.js";

const types: Readonly<Record<string, ConfChangeType>> = {
  v: ConfChangeType.AddNode,
  l: ConfChangeType.AddLearnerNode,
  r: ConfChangeType.RemoveNode,
  u: ConfChangeType.UpdateNode,
};

/** An error that a script provokes on purpose. Its message is the expected output. */
export class ScriptError extends Error {}

/** Parses changes that are separated by spaces: v1 (add voter 1), l2 (add learner 2), r3 (remove 3), u4 (update 4). */
export function parseChanges(text: string): ConfChangeSingle[] {
  return text
    .trim()
    .split(" ")
    .filter((word, position) => position > 0 || word !== "")
    .map((word) => {
      if (word.length < 2) throw new ScriptError(`unknown token ${word}`);
      const type = types[word[0]!];
      if (type === undefined) throw new ScriptError(`unknown input: ${word}`);
      return { type, nodeId: BigInt(word.slice(1)) };
    });
}

export class ConfChangeDriver {
  private tracked: TrackedConfig = { config: emptyConfState, progress: new Map() };
  private lastIndex = 0;

  run(command: Command): string {
    try {
      this.tracked = this.change(command);
      return `${describeConfig(this.tracked.config)}\n${describeProgressMap(this.tracked.progress)}`;
    } catch (error) {
      if (error instanceof ConfChangeError || error instanceof ScriptError) return `${error.message}\n`;
      throw error;
    } finally {
      this.lastIndex++;
    }
  }

  private change({ name, args, input }: Command): TrackedConfig {
    const context = {
      lastIndex: this.lastIndex,
      inflightLimits: { messagesMax: 10, shares: etcdShares },
    };
    const changes = parseChanges(input);
    switch (name) {
      case "simple":
        return applySimpleChange(this.tracked, changes, context);
      case "enter-joint": {
        const autoLeave = args.find(({ key }) => key === "autoleave")?.values[0] === "true";
        return enterJoint(this.tracked, changes, { ...context, autoLeave });
      }
      case "leave-joint":
        if (changes.length > 0) throw new ScriptError("this command takes no input");
        return leaveJoint(this.tracked, context);
      default:
        throw new ScriptError("unknown command");
    }
  }
}
