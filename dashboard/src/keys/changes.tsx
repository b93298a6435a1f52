import { diffLines } from "diff";

/** Shows the difference between two texts, line by line. */
export function Changes({ before, after }: { readonly before: string; readonly after: string }) {
  return (
    <pre class="changes">
      {diffLines(before, after).map(({ value, added, removed }, at) => {
        const mark = added ? "+ " : removed ? "- " : "  ";
        const text = value.replace(/\n$/, "").replace(/^/gm, mark);
        return (
          <span key={`${at} ${mark}`} class={added ? "good" : removed ? "bad" : "quiet"}>
            {`${text}\n`}
          </span>
        );
      })}
    </pre>
  );
}
