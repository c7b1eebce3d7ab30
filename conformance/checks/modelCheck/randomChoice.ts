import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import type { CheckContext } from './checkTypes.ts';
import { modelSource } from './engineSearch.ts';

/** Whether the definitions that the cfg names use a random operator. Others do not affect the search. */
export async function choosesAtRandom(context: CheckContext): Promise<boolean> {
  const { unrepeatableOperator = '', cfgText } = context.original;
  if (!unrepeatableOperator.includes('Random')) return false;
  // Without the syntax tree, every mention has to count.
  const syntax = await loadSyntax(modelSource(context)).catch(() => undefined);
  return syntax?.cfgUses(cfgText, /Random(Element|Subset|SetOfSubsets)/) ?? true;
}
