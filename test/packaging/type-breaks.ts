/**
 * Finds the changes between two versions of a module's types that break a program which calls its functions and reads their results.
 *
 * Assignability cannot tell that: it overlooks a removed optional field, compares the parameters of methods loosely, and never holds between
 * two copies of a class with private members. So this walks both versions in parallel, and reports each difference except these additions:
 * an export, an optional field or parameter, any field of a result, a last overload, a member of a class, a case of an enumeration or a
 * tagged union, and what a parameter accepts.
 */
import type { ParameterDeclaration } from "typescript/ast";
import {
  type Checker,
  ModifierFlags,
  type Symbol as Named,
  type Signature,
  SignatureKind,
  SymbolFlags,
  type Type,
  TypeFlags,
} from "typescript/sync";

export class TypeBreaks {
  /** Each names the shortest path from an export to the change. */
  private readonly found: string[] = [];
  private readonly pairs = new Map<string, readonly [path: string, old: Type, now: Type, isInput: boolean]>();
  /** True while the walk is in a value that programs build: an argument, or the result of their callback. */
  private isInput = false;

  constructor(private readonly checker: Checker) {}

  between(modules: readonly (readonly [name: string, old: Named, now: Named])[]): readonly string[] {
    for (const module of modules) this.compareExports(...module);
    // The map grows during this loop.
    for (const [path, old, now, isInput] of this.pairs.values()) {
      this.isInput = isInput;
      this.compareSingle(path, old, now);
    }
    return this.found.sort();
  }

  private compareExports(module: string, old: Named, now: Named): void {
    const { checker } = this;
    const target = (named: Named) =>
      named.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(named) : named;
    const typesOf = (of: Named) =>
      new Map(
        checker
          .getExportsOfModule(of)
          .filter((named) => target(named).flags & SymbolFlags.Type)
          .map((named) => [named.name, checker.getDeclaredTypeOfSymbol(target(named))]),
      );
    const types = typesOf(now);
    for (const [name, type] of typesOf(old)) this.compare(`${module}.${name}`, type, types.get(name));
    if (old.flags & SymbolFlags.ValueModule)
      this.compare(module, checker.getTypeOfSymbol(old)!, checker.getTypeOfSymbol(now));
    for (const named of checker.getExportsOfModule(old)) {
      if (!(target(named).flags & SymbolFlags.Module)) continue;
      const partner = checker.getMemberInModuleExports(now, named.name);
      if (partner !== undefined)
        this.compareExports(`${module}.${named.name}`, target(named), target(partner));
    }
  }

  /** Pairs the alternatives of two types. A type that is no union has one. */
  private compare(path: string, old: Type, now: Type | undefined, { isParameter = false } = {}): void {
    if (old.isErrorType()) throw new Error(`the type of ${path} cannot be resolved`);
    if (now === undefined) return void this.found.push(`${path} was removed`);
    if (old === now) return;
    const isInput = this.isInput !== isParameter;
    const added = this.alternativesOf(now);
    const before = this.alternativesOf(old);
    for (const { kind, type } of before) {
      const at = added.findIndex((each) => each.kind === kind);
      const partner = at < 0 ? undefined : added.splice(at, 1)[0]!.type;
      const key = `${type.id} ${partner?.id} ${isInput}`;
      if (partner === undefined) this.found.push(`${path} can no longer be ${kind}`);
      else if (partner !== type && !this.pairs.has(key)) this.pairs.set(key, [path, type, partner, isInput]);
    }
    const hasCases = before.some(({ isCase }) => isCase);
    for (const { kind, isCase } of added)
      if (!isParameter && !(hasCases && isCase)) this.found.push(`${path} can now be ${kind}`);
  }

  private alternativesOf(union: Type): { type: Type; kind: string; isCase: boolean }[] {
    const { checker } = this;
    const types = union.isUnionType() ? union.getTypes() : [union];
    const hasSeveralObjects = types.filter(isObject).length > 1;
    return types.map((type) => {
      if (type.isTypeParameter()) return { type, kind: "a type parameter", isCase: false };
      if (!isObject(type)) return { type, kind: checker.typeToString(type), isCase: type.isLiteralType() };
      const fields = hasSeveralObjects ? checker.getTypeOfSymbol(checker.getPropertiesOfType(type)) : [];
      const tag = fields.find((field) => field?.isStringLiteralType());
      return { type, kind: tag ? `the case ${checker.typeToString(tag)}` : "an object", isCase: !!tag };
    });
  }

  private compareSingle(path: string, old: Type, now: Type): void {
    const { checker } = this;
    const compareLists = (suffix: string, list: (type: Type) => readonly Type[]): void => {
      const types = list(now);
      for (const [at, type] of list(old).entries()) this.compare(path + suffix, type, types[at]);
    };
    if (old.isTypeParameter())
      compareLists(" constraint", (type) => [
        checker.getBaseConstraintOfType(type) ?? checker.getUnknownType(),
      ]);
    if (!isObject(old)) return;
    // One finding stands for the seventy methods that a Buffer adds.
    if (old.getSymbol()?.name === "Uint8Array" && now.getSymbol()?.name === "Buffer")
      return void (this.isInput && this.found.push(`${path} became a Buffer`));
    // The members of an instance such as Promise<T> lead to ever new instances, also if the class was not generic before.
    if (
      old.isTypeReference() &&
      now.isTypeReference() &&
      (old.getTarget() !== old || now.getTarget() !== now)
    ) {
      this.compare(path, old.getTarget(), now.getTarget());
      compareLists("<>", (type) => (type.isTypeReference() ? checker.getTypeArguments(type) : []));
      return;
    }
    this.compareMembers(path, old, now);
    compareLists("[]", (type) => checker.getIndexInfosOfType(type).map(({ valueType }) => valueType));
    for (const kind of [SignatureKind.Call, SignatureKind.Construct]) {
      const signatures = checker.getSignaturesOfType(now, kind);
      for (const [at, signature] of checker.getSignaturesOfType(old, kind).entries())
        this.compareSignatures(path, signature, signatures[at]);
    }
  }

  private compareMembers(path: string, old: Type, now: Type): void {
    const added = this.membersOf(now);
    for (const [name, member] of this.membersOf(old)) {
      const [at, partner] = [`${path}.${name}`, added.get(name)];
      added.delete(name);
      if (partner === undefined) this.found.push(`${at} was removed`);
      else if (isOptional(member) !== isOptional(partner))
        this.found.push(`${at} became ${isOptional(member) ? "required" : "optional"}`);
      else if (modifiersOf(partner) & ~modifiersOf(member) & ModifierFlags.Readonly)
        this.found.push(`${at} became read-only`);
      else this.compare(at, this.checker.getTypeOfSymbol(member)!, this.checker.getTypeOfSymbol(partner));
    }
    if (!this.isInput) return;
    if ((old.getSymbol()?.flags ?? 0) & (SymbolFlags.Class | SymbolFlags.Enum | SymbolFlags.Module)) return;
    for (const [name, member] of added)
      if (!isOptional(member)) this.found.push(`${path}.${name} is new and required`);
  }

  private membersOf(type: Type): Map<string, Named> {
    const members = this.checker
      .getPropertiesOfType(type)
      .filter((member) => !(modifiersOf(member) & ModifierFlags.NonPublicAccessibilityModifier));
    // The name of a symbol ends with an id, which differs between the two versions.
    return new Map(members.map((member) => [member.name.replace(/@\d+$/, ""), member]));
  }

  private compareSignatures(path: string, old: Signature, now: Signature | undefined): void {
    const { checker } = this;
    if (now === undefined) return void this.found.push(`${path}() was removed`);
    const types = checker.getTypeOfSymbol(now.getParameters());
    for (const [at, parameter] of old.getParameters().entries())
      this.compare(`${path}(${parameter.name})`, checker.getTypeOfSymbol(parameter)!, types[at], {
        isParameter: true,
      });
    if (requiredCount(now) > requiredCount(old)) this.found.push(`${path}() needs more arguments`);
    this.compare(`${path}()`, checker.getReturnTypeOfSignature(old)!, checker.getReturnTypeOfSignature(now));
  }
}

const isObject = (type: Type): boolean => (type.flags & (TypeFlags.Object | TypeFlags.Intersection)) !== 0;
const isOptional = (member: Named): boolean => (member.flags & SymbolFlags.Optional) !== 0;
const declarationOf = (named: Named) => named.valueDeclaration?.resolve() as ParameterDeclaration | undefined;
const modifiersOf = (member: Named): number => declarationOf(member)?.modifierFlags ?? 0;

function requiredCount(signature: Signature): number {
  const parameters = signature.getParameters().map(declarationOf);
  return parameters.filter((each) => !(each?.questionToken ?? each?.initializer ?? each?.dotDotDotToken))
    .length;
}
