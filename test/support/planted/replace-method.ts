/** Plants bugs where the compiler cannot check a name. Each function throws if the product no longer has it. */

export type Methods = Record<string, (...call: never[]) => unknown>;

function demand(owner: object, name: string): void {
  if (!(name in owner))
    throw new Error(`cannot plant the bug: ${owner.constructor.name} no longer has ${name}`);
}

/** Replaces fields and methods of one object for good. `members` may have accessors. */
export function replaceMembers<Owner extends object>(owner: Owner, members: object): Owner {
  for (const name of Object.keys(members)) demand(owner, name);
  return Object.defineProperties(owner, Object.getOwnPropertyDescriptors(members));
}

/** Replaces one method until the returned function is called. */
export function replaceMethod(
  owner: object,
  name: string,
  make: (usual: Methods[string]) => Methods[string],
): () => void {
  demand(owner, name);
  const methods = owner as Methods;
  const usual = methods[name]!;
  methods[name] = make(usual);
  return () => {
    methods[name] = usual;
  };
}

/** Replaces one limit until the returned function is called. */
export function replaceValue<Name extends string>(
  owner: Record<Name, number>,
  name: Name,
  value: number,
): () => void {
  const usual = owner[name];
  owner[name] = value;
  return () => {
    owner[name] = usual;
  };
}
