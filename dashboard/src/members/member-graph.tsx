/** Draws the members in a circle, with a line for each connection. The table beside it says the same in words. */
import { type MemberView, shownName } from "../../../src/diagnosis/cluster-view.js";
import { roleOf } from "./member-text.js";

const width = 200;
const radius = 52;
const nodeRadius = 11;
/** Around the circle, for the names. */
const border = 32;
const labelLengthMax = 12;

interface MemberGraphProps {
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
      {nodes.map(({ member, at, x, y }) => (
        <g key={at} class={`node ${stateOf(member)}`}>
          <title>{`${shownName(member)}: ${roleOf(member)}`}</title>
          <circle cx={x} cy={y} r={nodeRadius} />
          <text x={x} y={y < 0 ? y - nodeRadius - 6 : y + nodeRadius + 14}>
            {labelOf(member, members)}
          </text>
        </g>
      ))}
    </svg>
  );
}

/** Colours show the state, as the badges of the table do. Those of the charts include orange and red, which would look like an alarm. */
function stateOf({ status, isLearner }: MemberView): string {
  return status === undefined ? "silent" : status.isLeader ? "leader" : isLearner ? "learner" : "";
}

/** A long name keeps the part in which the names differ: the end of "quorate-etcd-0", and the host of "db1.example.org". */
function labelOf(member: MemberView, members: readonly MemberView[]): string {
  const name = shownName(member);
  if (name.length <= labelLengthMax) return name;
  const hostOf = (one: MemberView): string => shownName(one).split(".")[0]!;
  const isUnique = members.every((other) => other === member || hostOf(other) !== hostOf(member));
  const short = isUnique ? hostOf(member) : name;
  return short.length <= labelLengthMax ? short : `…${short.slice(1 - labelLengthMax)}`;
}
