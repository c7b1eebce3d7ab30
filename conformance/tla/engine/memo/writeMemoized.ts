// Compiles the search of Next, the properties of successors, the VIEW and the temporal atoms a second time, for the
// memo. Besides those, the code exports `useMemo` and `useNextState`, which make the generated
// variables denote the memo's projections.

import { unlessThrown } from '../../../base/errors/attempt.ts';
import type { Cfg } from '../../spec/cfg.ts';
import type { SpecSyntax } from '../../spec/syntax.ts';
import { readBehaviour } from '../behaviour.ts';
import { MemoActions } from '../compile/memoActions.ts';
import { MemoSites } from '../compile/memoSites.ts';
import { NextActions } from '../compile/nextActions.ts';
import { rootScope } from '../compile/scope.ts';
import { UnsupportedError } from '../errors.ts';
import type { CompiledSpec } from '../program.ts';
import type { DefinitionReplacements } from '../term.ts';
import { searchWriterFor, statePredicateKinds } from '../write.ts';
import { memoizedKinds, type MemoizedCode } from './searchMemo.ts';

function write(
  syntax: SpecSyntax,
  cfg: Cfg,
  plain: CompiledSpec,
  replacements: DefinitionReplacements | undefined,
): MemoizedCode {
  const { reader, variables, c, writer } = searchWriterFor(syntax, cfg, replacements);
  const { code } = c;
  const behaviour = readBehaviour(reader, cfg, false, plain.behaviour.hasTemporalCode);
  const { next, view } = behaviour;
  if (next === undefined) throw new UnsupportedError('a memo without a next-state relation');
  const sites = (c.memo = new MemoSites(c));
  c.isInTlcOrder = plain.isInTlcOrder;
  const forEachVariable = (line: (i: number) => string): string =>
    variables.map((_, i) => line(i)).join(' ');
  code.addTopLevel(
    [
      'var memo;',
      `function useMemo(to) { memo = to; ${forEachVariable((i) => `s${i} = to.currentVariables[${i}];`)} }`,
      'function useNextState() { memo.hasNextState = true; assign(memo.nextVariables); }',
      `function unassign() { ${forEachVariable((i) => `n${i} = undefined;`)} }`,
      `function addSuccessor() { memo.addSuccessor(currentAction, [${forEachVariable((i) => `n${i} ?? throwUnassigned(${i}),`)}]); }`,
    ].join('\n'),
  );
  const nextActions = new NextActions(c, reader, cfg);
  nextActions.all.push(...plain.nextActions);
  code.defineFunction('step', [], () => {
    const scope = writer.enterInstances(next, { ...rootScope, isSearching: true });
    new MemoActions(c, sites, nextActions, scope).writeSolutions(next.term);
  });
  writer.defineValue('view', view);
  const properties = memoizedKinds.flatMap((kind) =>
    behaviour[kind].map((property, i) =>
      writer.defineExpression(`${kind}${i}`, () => {
        const scope = { ...rootScope, isNext: statePredicateKinds.has(kind) };
        return sites.property(property.term, writer.enterInstances(property, scope));
      }),
    ),
  );
  const exported = ['useMemo', 'useNextState', 'unassign', 'step', 'view', ...properties];
  if (plain.behaviour.hasTemporalCode) exported.push(writer.defineTemporal(behaviour));
  return { ...writer.finish(exported), siteCount: sites.count };
}

/**
 * `plain` is the usual program of the same model, without a host. Returns undefined for a spec that
 * only the plain program supports.
 */
export function writeMemoized(...args: Parameters<typeof write>): MemoizedCode | undefined {
  return unlessThrown(UnsupportedError, () => write(...args));
}
