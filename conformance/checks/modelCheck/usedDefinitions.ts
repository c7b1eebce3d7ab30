import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import type { Definition, SpecSyntax } from '../../tla/spec/syntax.ts';
import { childText } from '../../tla/spec/xml.ts';
import type { CheckContext } from './checkTypes.ts';
import { modelSource } from './engineSearch.ts';

/** Whether the definitions that the cfg names use a random operator. Others do not affect the search. */
export async function choosesAtRandom(context: CheckContext): Promise<boolean> {
  const { unrepeatableOperator = '', cfgText } = context.original;
  if (!unrepeatableOperator.includes('Random')) return false;
  // Without the syntax tree, every mention has to count.
  const syntax = await loadSyntax(modelSource(context)).catch(() => undefined);
  if (syntax === undefined) return true;
  return cfgUses(syntax, cfgText, /Random(Element|Subset|SetOfSubsets)/);
}

export function cfgUses(syntax: SpecSyntax, cfgText: string, operator: RegExp): boolean {
  const named = cfgText.split(/\W+/).map((word) => syntax.named(word));
  const used = usedDefinitions(syntax, [...named, ...syntax.assumptions]);
  return used.some(({ name }) => operator.test(name));
}

/** These definitions, and all that they use, directly or not. */
export function usedDefinitions(
  syntax: SpecSyntax,
  roots: readonly (Definition | undefined)[],
): Definition[] {
  const used = new Set(roots.filter((each) => each !== undefined));
  for (const { body, instance = body } of used) {
    const elements = instance === undefined ? [] : [instance];
    for (const element of elements) {
      const definition = syntax.definition(childText(element, 'UID'));
      if (definition !== undefined) used.add(definition);
      for (const each of element.children) elements.push(each);
    }
  }
  return [...used];
}
