/**
 * Helpers for linearizability checks in tests, which resolve a model by name and format a failure.
 */
import type { CheckedHistory } from '../../checks/linearize/linearizability.ts';
import type { Model } from '../../checks/linearize/model.ts';
import { modelNamed, modelNames } from '../../checks/linearize/models/models.ts';
import { involvedLines, prefixLines } from '../../checks/linearize/explain/prefixLines.ts';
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
  const { verdict, operations, reason, longestPrefix } = result;
  const outcome = verdict === 'unknown' ? 'could not be decided' : 'is not linearizable';
  const lines = [`the history of ${operations} operations ${outcome}`];
  if (verdict === 'unknown') return `${lines[0]}\n${gapsText(result).trimEnd()}`;
  if (reason !== undefined) lines.push(reason);
  for (const text of involvedLines(result)) lines.push(`  ${text}`);
  if (longestPrefix !== undefined) lines.push(...prefixLines(longestPrefix));
  return lines.join('\n');
}
