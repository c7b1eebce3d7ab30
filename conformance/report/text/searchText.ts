/** Writes why the search of a model did not pass, and its counterexample. */
import { formatDiagnostic } from '../../base/errors/diagnostic.ts';
import type { SearchDetail } from '../../results/model/searchProblem.ts';
import { toBehaviourView } from '../views/behaviourView.ts';
import { behaviourText } from './behaviourText.ts';

export function searchParts(detail: SearchDetail): { heading: string; body: string[] } {
  const { failure, introduction = '', definition, generatedCfg, notes = [] } = detail;
  const view = toBehaviourView(failure, detail);
  const reason = definition ? `${view.reason}\n${formatDiagnostic(definition)}` : view.reason;
  const [heading = '', ...body] = (introduction + behaviourText({ ...view, reason })).split('\n');
  if (generatedCfg !== undefined)
    body.push('generated cfg:', generatedCfg.trimEnd().replace(/^/gm, '    '));
  return { heading, body: [...body, ...notes] };
}
