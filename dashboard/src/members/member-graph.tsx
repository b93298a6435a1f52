/** Draws the members in a circle, with a line for each connection. The table beside it says the same in words. */
import type { MemberView } from "../../../src/diagnosis/cluster-view.js";

const width = 200;
const radius = 52;
/** Around the circle. */
const border = 18;

export interface MemberGraphProps {
  readonly members: readonly MemberView[];
  readonly lostLinks: (member: MemberView) => readonly MemberView[] | undefined;
}

export function MemberGraph({ members, lostLinks }: MemberGraphProps) {
  // The leader stands on top.
  const leader = Math.max(
    0,
    members.findIndex(({ status }) => status?.isLeader),
  );
  const nodes = members.map((member, at) => {
    const angle = (2 * Math.PI * (at - leader)) / members.length - Math.PI / 2;
    return {
      member,
      at,
      x: width / 2 + radius * Math.cos(angle),
      y: radius * Math.sin(angle),
    };
  });
  const heightBelow = Math.max(...nodes.map(({ y }) => y));
  const isLost = (a: MemberView, b: MemberView): boolean =>
    a.status === undefined ||
    b.status === undefined ||
    lostLinks(a)?.includes(b) ||
    lostLinks(b)?.includes(a) ||
    false;
  return (
    <svg
      class="graph"
      viewBox={`0 ${-radius - border} ${width} ${radius + heightBelow + 2 * border}`}
      aria-hidden="true"
    >
      {nodes.flatMap((a) =>
        nodes
          .slice(a.at + 1)
          .map((b) => (
            <path
              key={`${a.at} ${b.at}`}
              class={isLost(a.member, b.member) ? "link lost" : "link"}
              d={`M${a.x} ${a.y}L${b.x} ${b.y}`}
            />
          )),
      )}
      {nodes.map(({ member: { status, isLearner }, at, x, y }) => (
        <circle
          key={at}
          class={`member-${at % 7} ${status === undefined ? "silent" : status.isLeader ? "leader" : isLearner ? "learner" : ""}`}
          cx={x}
          cy={y}
          r={status?.isLeader ? 15 : 11}
        />
      ))}
    </svg>
  );
}
