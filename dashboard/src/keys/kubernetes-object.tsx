import { Badge } from "../parts/states.js";
import type { ObjectField, ObjectHead } from "./kubernetes.js";

export function ObjectSummary({ head }: { readonly head: ObjectHead }) {
  const { kind, apiVersion, name, namespace, labels } = head;
  return (
    <dl class="facts">
      <div>
        <dt>{kind}</dt>
        <dd>
          {name} <span class="quiet">({apiVersion})</span>
        </dd>
      </div>
      {namespace && (
        <div>
          <dt>Namespace</dt>
          <dd>{namespace}</dd>
        </div>
      )}
      {labels.length > 0 && (
        <div>
          <dt>Labels</dt>
          <dd class="row">
            {labels.map(([label, value]) => (
              <Badge key={label} kind="quiet">
                {label}={value}
              </Badge>
            ))}
          </dd>
        </div>
      )}
    </dl>
  );
}

/** Long, and rarely what somebody looks for. */
const closedAtFirst = "managedFields";

/** A tree of fields. Those without a known name have their numbers. */
export function ObjectFields({ fields }: { readonly fields: readonly ObjectField[] }) {
  return (
    <ul class="fields">
      {fields.map(({ name, value }, at) => (
        <li key={`${at} ${name}`}>
          {typeof value === "string" ? (
            <>
              <span class="field-name">{name}</span> <code>{value}</code>
            </>
          ) : (
            <details open={name !== closedAtFirst}>
              <summary class="field-name">{name}</summary>
              <ObjectFields fields={value} />
            </details>
          )}
        </li>
      ))}
    </ul>
  );
}
