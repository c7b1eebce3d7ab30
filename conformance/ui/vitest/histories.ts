/**
 * Helpers for linearizability checks in tests, which resolve a model by name and format a failure.
 */
import type { CheckedHistory } from '../../checks/linearize/linearizability.ts';
import type { Model } from '../../checks/linearize/model.ts';
import { modelNamed, modelNames } from '../../checks/linearize/models/models.ts';
import { historyLines } from '../../report/text/historyText.ts';
import { gapsText } from '../../report/text/conclusionText.ts';
import { UsageError } from '../../base/errors/usageError.ts';

export function historyModelOf(modelOrName: string | Model): Model {
  if (typeof modelOrName !== 'string') return modelOrName;
  const found = modelNamed(modelOrName);
  if (found !== undefined) return found;
  const next = `Use one of ${modelNames.join(', ')}, or pass a model object.`;
  throw new UsageError('no-history-model', `unknown history model ${modelOrName}`, next);
}

export function historyText(result: CheckedHistory): string {
  const subject = `the history of ${result.operations} operations`;
  return result.verdict === 'unknown'
    ? `${subject} could not be decided\n${gapsText(result).trimEnd()}`
    : [`${subject} is not linearizable`, ...historyLines(result)].join('\n');
}
