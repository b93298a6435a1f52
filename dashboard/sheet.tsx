/** The sheet of parts: each of them once. README.md says how to open it. */
import { render } from "preact";
import { useState } from "preact/hooks";
import { Choice } from "./src/parts/choice.js";
import { AskFirst } from "./src/parts/dialog.js";
import { Card, Page } from "./src/parts/page.js";
import { Badge, Empty, Loaded, Meter, Notice, type Tone } from "./src/parts/states.js";
import { Table } from "./src/parts/table.js";

const kinds: readonly Tone[] = ["quiet", "accent", "good", "warn", "bad"];
const colours = [
  "page",
  "surface",
  "raised",
  "line",
  "line-strong",
  "text",
  "quiet",
  "accent",
  "good",
  "warn",
  "bad",
];
const refresh = (): void => {};

function Sheet() {
  const [range, setRange] = useState<"hour" | "minutes">("hour");
  return (
    <main>
      <Page
        title="Sheet of parts"
        about="What the pages are made of."
        actions={
          <Choice
            label="Range"
            options={{ minutes: "15 min", hour: "1 hour" }}
            value={range}
            onChange={setRange}
          />
        }
      >
        {kinds.map((kind) => (
          <Notice key={kind} kind={kind}>
            <strong>A notice that is {kind}</strong>
            <br />
            What to do next, in one sentence.
          </Notice>
        ))}
        <div class="cards">
          <Card title="Buttons and fields" aside={<Badge kind="accent">5 of 7</Badge>}>
            <div class="form">
              <div class="row">
                <button type="button" class="primary">
                  Save
                </button>
                <button type="button">Copy</button>
                <button type="button" disabled>
                  Not now
                </button>
                <button type="button" class="plain">
                  History
                </button>
                <AskFirst label="Delete…" title="Delete 3 keys?" action="Delete 3 keys" run={async () => {}}>
                  <p>The members of the service “mail” are no longer found.</p>
                </AskFirst>
              </div>
              <label class="field">
                Name
                <input placeholder="services/mail/1" />
                <span class="quiet">Up to 1.5 MB, with any bytes.</span>
              </label>
            </div>
          </Card>
          <Card title="Colours">
            <div class="row">
              {colours.map((name) => (
                <span key={name} class="row">
                  <span
                    style={{
                      background: `var(--${name})`,
                      border: "1px solid",
                      width: "24px",
                      height: "24px",
                    }}
                  />
                  {name}
                </span>
              ))}
            </div>
          </Card>
          <Card title="Badges and bars">
            <div class="form">
              <div class="row">
                {kinds.map((kind) => (
                  <Badge key={kind} kind={kind}>
                    {kind}
                  </Badge>
                ))}
              </div>
              {[0.02, 0.5, 0.8, 0.95].map((value) => (
                <Meter key={value} label="Space" value={value} max={1} text={`${100 * value} %`} />
              ))}
            </div>
          </Card>
        </div>
        <Card title="Table" aside={<button type="button">Add</button>}>
          <Table
            label="Members"
            rows={["first", "second", "third"]}
            keyOf={(name) => name}
            columns={[
              { title: "Name", cell: (name) => name, sortBy: (name) => name },
              { title: "State", cell: () => <Badge kind="good">answers</Badge> },
              {
                title: "Entries behind",
                cell: (name) => 1_234 * name.length,
                isNumber: true,
                sortBy: (name) => name.length,
              },
              {
                title: "",
                cell: () => (
                  <button type="button" class="danger">
                    Remove…
                  </button>
                ),
              },
            ]}
          />
        </Card>
        <div class="cards">
          <Card title="Nothing there">
            <Empty title="There are no leases">Clients that hold locks or register services have some.</Empty>
          </Card>
          <Card title="Not there yet">
            <Loaded from={{ value: undefined, error: undefined, refresh }}>{() => null}</Loaded>
          </Card>
          <Card title="Not to be had">
            <Loaded from={{ value: undefined, error: new Error("The member does not answer."), refresh }}>
              {() => null}
            </Loaded>
          </Card>
        </div>
      </Page>
    </main>
  );
}

const place = document.getElementById("app")!;
place.textContent = "";
render(<Sheet />, place);
