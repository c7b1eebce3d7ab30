// Decides what the CONSTANTS section of a cfg puts in place of each constant and definition, by
// TLC's rules. `TermReader` applies the result wherever the spec uses a name.

import type { CfgConstant } from '../spec/cfg.ts';
import { layersOf } from '../spec/instanceBody.ts';
import { spanOf, type Definition, type SpecSyntax } from '../spec/syntax.ts';
import { child } from '../spec/xml.ts';
import { CfgMismatch, UnsupportedError } from './errors.ts';
import { parseValue } from './tlaValues.ts';
import type { Value } from './value/value.ts';

/** Each name is in at most one of the two maps. All keys are IDs. */
export interface Overrides {
  readonly values: ReadonlyMap<string, Value>;
  /** The definitions that `<-` substitutes. No override applies to a substitute in turn. */
  readonly definitions: ReadonlyMap<string, Definition>;
  /** The definitions that are overridden only within one module: `Name <- [Module] Other`. */
  readonly withinModule: ReadonlySet<string>;
}

/** Returns the module that contains a definition's body, looking through any INSTANCEs. */
export function moduleOf({ body, span }: Definition): string {
  let inner = body;
  while (inner?.name === 'SubstInNode') inner = child(inner, 'body')?.children[0];
  return (inner && spanOf(inner).module) || span.module;
}

/** Returns the definition that an entry of the cfg overrides, and its copies in instances. */
export function overriddenDefinitions(
  syntax: SpecSyntax,
  { name, module }: CfgConstant,
): readonly Definition[] {
  // TLC ignores a name that the spec does not declare.
  if (module === undefined) return [syntax.named(name) ?? []].flat();
  const own = syntax.operatorIn(module, name);
  if (own === undefined)
    throw new UnsupportedError(`the cfg's override of ${name} in module ${module}`);
  // TLC replaces the definition's body, which its copies share. An INSTANCE of a module without
  // parameters adds no layer, so an override of its copy replaces the original too.
  const [replaced] = layerPositions(own);
  return [...syntax.definitions].filter(
    (each) =>
      each.kind === 'operator' &&
      each.name.split('!').at(-1) === name &&
      layerPositions(each).includes(replaced!),
  );
}

/** Returns the positions of the INSTANCEs around a definition's body, and finally that of the body. */
const layerPositions = (definition: Definition): string[] =>
  layersOf(definition)
    .map(spanOf)
    .map(({ module, line, column }) => `${module} ${line} ${column}`);

/**
 * Sorts entries so that the last one for a name decides: an entry of the root module takes
 * precedence over one for a module, then `<-` over `=`, and then a later entry over an earlier one.
 */
export function byPrecedence(entries: readonly CfgConstant[]): readonly CfgConstant[] {
  const rank = ({ module, kind }: CfgConstant): number =>
    (module === undefined ? 2 : 0) + (kind === '<-' ? 1 : 0);
  return entries.toSorted((a, b) => rank(a) - rank(b));
}

export function resolveOverrides(syntax: SpecSyntax, entries: readonly CfgConstant[]): Overrides {
  const deciding = new Map<string, CfgConstant>();
  for (const entry of byPrecedence(entries)) {
    if (entry.at !== undefined)
      throw new UnsupportedError(`the cfg's override of ${entry.name} for particular arguments`);
    for (const { id } of overriddenDefinitions(syntax, entry)) {
      const rival = deciding.get(id)?.module;
      // TLC decides between these by the order in which it loads the modules.
      if (rival !== undefined && entry.module !== undefined && rival !== entry.module)
        throw new UnsupportedError(
          `the cfg's overrides of ${entry.name} in both ${rival} and ${entry.module}`,
        );
      deciding.set(id, entry);
    }
  }
  const values = new Map<string, Value>();
  const definitions = new Map<string, Definition>();
  const withinModule = new Set<string>();
  const resolve = (id: string, { name, kind, value, module }: CfgConstant): void => {
    if (kind === '=') return void values.set(id, parseValue(value));
    const substitute = syntax.named(value);
    if (substitute?.kind !== 'operator') throw new CfgMismatch(`${value}, which the cfg names`);
    // The cfg names the substitute in the root module, so only an entry of that module affects it.
    const next = deciding.get(substitute.id);
    if (next === undefined || next.module !== undefined) definitions.set(id, substitute);
    else if (next.kind === '=' || module !== undefined) resolve(id, next);
    else
      throw new UnsupportedError(
        `the cfg's chain of overrides ${name} <- ${value} <- ${next.value}, which TLC rejects too`,
      );
  };
  for (const [id, entry] of deciding) {
    resolve(id, entry);
    if (entry.module !== undefined) withinModule.add(id);
  }
  return { values, definitions, withinModule };
}
