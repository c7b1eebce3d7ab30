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
  const named = cfgText.split(/\W+/).map((word) => syntax.named(word));
  const names = usedNames(syntax, [...named, ...syntax.assumptions]);
  return names.some((name) => /Random(Element|Subset|SetOfSubsets)/.test(name));
}

/** The names of all operators that these definitions use, directly or not. */
function usedNames(syntax: SpecSyntax, roots: readonly (Definition | undefined)[]): string[] {
  const used = new Set(roots.filter((each) => each !== undefined));
  for (const { body, instance = body } of used) {
    const elements = instance === undefined ? [] : [instance];
    for (const element of elements) {
      const definition = syntax.definition(childText(element, 'UID'));
      if (definition !== undefined) used.add(definition);
      for (const each of element.children) elements.push(each);
    }
  }
  return [...used].map(({ name }) => name);
}
