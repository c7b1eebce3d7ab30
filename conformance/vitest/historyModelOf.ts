/** A model of histories by its name, or as it is given. */
import type { Model } from '../history/model.ts';
import { modelNamed, modelNames } from '../history/models/models.ts';
import { UsageError } from '../sources/usageError.ts';

export function historyModelOf(given: string | Model): Model {
  if (typeof given !== 'string') return given;
  const found = modelNamed(given);
  if (found !== undefined) return found;
  const next = `Use one of ${modelNames.join(', ')}, or pass a model object.`;
  throw new UsageError('no-history-model', `unknown history model ${given}`, next);
}
