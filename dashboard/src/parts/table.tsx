/** A table that can be sorted; on a phone each of its rows is a card. */
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

export interface Column<Row> {
  /** Empty for a column of buttons. */
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  readonly isNumber?: boolean;
  /** A click on the title sorts by this. Numbers begin with the largest. */
  readonly sortBy?: (row: Row) => number | string;
}

interface TableProps<Row> {
  /** What the table lists, for screen readers. */
  readonly label: string;
  /** The first column names the row. */
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  /** Only so many rows are shown, the first in the chosen order. */
  readonly rowsMax?: number;
}

export function Table<Row>({ label, columns, rows, keyOf, rowsMax = rows.length }: TableProps<Row>) {
  const [order, setOrder] = useState<{ readonly title: string; readonly isDown: boolean }>();
  const sortBy = columns.find(({ title }) => title === order?.title)?.sortBy;
  const sorted = sortBy === undefined ? rows : rows.toSorted((a, b) => compare(sortBy(a), sortBy(b)));
  const turn = ({ title, isNumber = false }: Column<Row>): void =>
    setOrder({ title, isDown: order?.title === title ? !order.isDown : isNumber });
  return (
    <div class="wide">
      <table class="rows" aria-label={label}>
        <thead>
          <tr>
            {columns.map((column) => (
              <th
                key={column.title}
                class={column.isNumber ? "number" : undefined}
                aria-sort={
                  order?.title === column.title ? (order.isDown ? "descending" : "ascending") : undefined
                }
              >
                {column.sortBy ? (
                  <button type="button" onClick={() => turn(column)}>
                    {column.title}
                  </button>
                ) : (
                  column.title || <span class="unseen">Actions</span>
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {(order?.isDown ? sorted.toReversed() : sorted).slice(0, rowsMax).map((row) => (
            <tr key={keyOf(row)}>
              {columns.map(({ title, cell, isNumber }) => (
                <td key={title} data-title={title} class={isNumber ? "number" : undefined}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > rowsMax && (
        <p class="quiet rows-left">{(rows.length - rowsMax).toLocaleString("en")} more</p>
      )}
    </div>
  );
}

function compare(a: number | string, b: number | string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
