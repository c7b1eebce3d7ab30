/**
 * Compares two versions of type declarations by structure, to find the fields, overloads and alternatives
 * that the later one has lost. Plain assignability would not do: it accepts a lost optional field, and rejects
 * a new gap id and every class with a private field.
 */
import ts from 'typescript';

/** A generic method can return ever larger types. */
const depthMax = 10;

export function loadDeclarations(files: readonly string[]): ts.Program {
  const options = { module: ts.ModuleKind.NodeNext, lib: ['lib.es2023.d.ts'], strict: true };
  return ts.createProgram(files, { ...options, types: ['node'] });
}

/** Returns a path such as `fuzzCluster(1).seed` for each part of `released` that `current` lacks. */
export function lostDeclarations(program: ts.Program, released: string, current: string): string[] {
  const checker = program.getTypeChecker();
  const comparison = new Comparison(checker);
  const exportsOf = (file: string): Map<string, ts.Symbol> =>
    new Map(
      checker
        .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!)
        .map((each) => [
          each.name,
          each.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(each) : each,
        ]),
    );
  const currentExports = exportsOf(current);
  return [...exportsOf(released)].flatMap(([name, before]) => {
    const after = currentExports.get(name);
    if (after === undefined) return name;
    const typeOf = (symbol: ts.Symbol): ts.Type =>
      before.flags & ts.SymbolFlags.Value
        ? checker.getTypeOfSymbol(symbol)
        : checker.getDeclaredTypeOfSymbol(symbol);
    return within(name, comparison.lost(typeOf(before), typeOf(after), 0));
  });
}

const within = (step: string, paths: readonly string[]): string[] =>
  paths.map((path) => step + path);

/** The losses of the candidate that fits best. */
function fewest<T>(candidates: readonly T[], lost: (candidate: T) => string[]): string[] {
  let best: string[] | undefined;
  for (const candidate of candidates) {
    const paths = lost(candidate);
    if (paths.length < (best?.length ?? Infinity)) best = paths;
    if (paths.length === 0) break;
  }
  return best ?? [''];
}

class Comparison {
  readonly #results = new Map<ts.Type, Map<ts.Type, string[]>>();

  constructor(readonly checker: ts.TypeChecker) {}

  lost(before: ts.Type, after: ts.Type, depth: number): string[] {
    if (before === after || depth > depthMax) return [];
    const results = this.#results.get(before) ?? new Map<ts.Type, string[]>();
    if (!results.has(after)) {
      // A recursive type has lost only what its other parts have.
      this.#results.set(before, results.set(after, []));
      results.set(after, this.#compare(before, after, depth).slice(0, 5));
    }
    return results.get(after)!;
  }

  #compare(before: ts.Type, after: ts.Type, depth: number): string[] {
    const { checker } = this;
    const { Any, Instantiable, StructuredType, Unknown } = ts.TypeFlags;
    if (before.flags & Instantiable || after.flags & (Any | Unknown | Instantiable)) return [];
    if (before.isUnion()) return before.types.flatMap((each) => this.lost(each, after, depth));
    if (!(before.flags & StructuredType))
      return checker.isTypeAssignableTo(before, after) ? [] : [`: ${checker.typeToString(before)}`];
    if (after.isUnion()) {
      const objects = after.types.filter(({ flags }) => flags & StructuredType);
      return fewest(objects, (each) => this.lost(before, each, depth));
    }
    // Arrays, promises and other types of libraries differ only in their arguments.
    const isList = checker.isArrayLikeType(before) && checker.isArrayLikeType(after);
    if (isList || isSameInterface(before, after)) {
      const argumentsOf = (type: ts.Type) => checker.getTypeArguments(type as ts.TypeReference);
      return argumentsOf(before).flatMap((each, i) =>
        within('<>', this.lost(each, argumentsOf(after)[i] ?? each, depth + 1)),
      );
    }
    const fields = before.getProperties().filter(isPublic);
    return [
      ...fields.flatMap((each) =>
        within(`.${each.name}`, this.#member(each, after.getProperty(each.name), depth)),
      ),
      ...this.#overloads(before.getCallSignatures(), after.getCallSignatures(), depth),
      ...this.#overloads(before.getConstructSignatures(), after.getConstructSignatures(), depth),
    ];
  }

  #member(before: ts.Symbol, after: ts.Symbol | undefined, depth: number): string[] {
    if (after === undefined) return [''];
    const { checker } = this;
    return this.lost(checker.getTypeOfSymbol(before), checker.getTypeOfSymbol(after), depth + 1);
  }

  #overloads(
    before: readonly ts.Signature[],
    after: readonly ts.Signature[],
    depth: number,
  ): string[] {
    return before.flatMap((call) =>
      fewest(after, (other) => [
        ...call.parameters.flatMap((each, i) =>
          within(`(${i})`, this.#member(each, other.parameters[i], depth)),
        ),
        ...within('()', this.lost(call.getReturnType(), other.getReturnType(), depth + 1)),
      ]),
    );
  }
}

function isSameInterface(a: ts.Type, b: ts.Type): boolean {
  const { Class, Interface } = ts.SymbolFlags;
  return (
    a.getSymbol() === b.getSymbol() && ((a.getSymbol()?.flags ?? 0) & (Class | Interface)) !== 0
  );
}

/** Private fields, symbols and the internals of zod have names such as `#name`, `__@name@id` and `_zod`. */
function isPublic({ name, valueDeclaration }: ts.Symbol): boolean {
  const modifiers = valueDeclaration ? ts.getCombinedModifierFlags(valueDeclaration) : 0;
  return !/^[#_]/.test(name) && (modifiers & ts.ModifierFlags.Private) === 0;
}
