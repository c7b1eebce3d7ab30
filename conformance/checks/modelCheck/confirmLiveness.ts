/**
 * Has the engine confirm the liveness properties that TLC passed. The engine's fast search ignores
 * them, and TLC has bugs that hide their violations.
 */
import { formatInteger } from '../../report/text/columns.ts';
import type { SecondOpinion } from '../../report/schemas/secondOpinion.ts';
import { gap } from '../../base/verdict/findings.ts';
import type { CheckContext, SearchOutcome } from './checkTypes.ts';
import { hostedCheck } from './hostedCheck.ts';

/** The engine keeps every step in memory for this check, and takes seconds for this many. */
const stepsMax = 500_000;

/** `outcome` is a pass on whose safety both checkers agree, and `tlcOnly` names the properties. */
export async function confirmLiveness(
  outcome: SearchOutcome & { readonly secondOpinion: SecondOpinion },
  { onVisited: _onVisited, ...context }: CheckContext,
): Promise<SearchOutcome> {
  const { tlc, secondOpinion } = outcome;
  const { tlcOnly = [] } = secondOpinion;
  // The hosted search takes none of the options that only TLC implements.
  const { output: _output, run: _run, checkpoints: _checkpoints, ...options } = context.options;
  const unconfirmed = (reason: string): SearchOutcome => {
    const text = `only TLC checked ${tlcOnly.join(', ')}: ${reason}`;
    return { ...outcome, gaps: [gap('unconfirmed-liveness', text)] };
  };
  if (tlc.generated > stepsMax && !options.confirmsAllLiveness)
    return unconfirmed(`the model has more than ${formatInteger(stepsMax)} steps`);
  const timeoutMs = options.engineTimeoutMs ?? options.timeoutMs;
  const { tlc: found, gaps = [] } = await hostedCheck(
    { ...context, options: { ...options, timeoutMs, explain: false, onProgress: () => undefined } },
    'the engine was to confirm that',
  );
  if (found.verdict === 'ok') {
    const warnings = [...tlc.warnings, ...found.warnings];
    const agreed = { ...secondOpinion, tlcOnly: [], liveness: tlcOnly };
    return { ...outcome, tlc: { ...tlc, warnings }, secondOpinion: agreed, gaps };
  }
  if (found.kind === 'interrupted') return { tlc: found };
  if (found.verdict !== 'violation')
    return unconfirmed(found.message?.split('\n')[0]?.replace(/\.$/, '') ?? found.verdict);
  const { property, trace = [], lasso } = found;
  const reason = `the engine finds ${property ?? found.kind} violated, TLC no error`;
  const message = `The two evaluators disagree: ${reason}.`;
  const evidence = { trace, ...(property && { property }), ...(lasso !== undefined && { lasso }) };
  return {
    tlc: { ...tlc, ...evidence, verdict: 'unknown', kind: 'disagreement', message },
    secondOpinion: { status: 'disagreed', distinct: found.distinct, reason },
  };
}
