/** For planted bugs in code that all members or clients of a run share. */

export type Methods = Record<string, (...call: never[]) => unknown>;

/** Replaces one method until the returned function is called. */
export function replaceMethod(
  owner: object,
  name: string,
  make: (usual: Methods[string]) => Methods[string],
): () => void {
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
