import { shareClass } from './sharedClass.ts';
import { printable } from '../text/printable.ts';

/** Thrown when a history is malformed and cannot be checked. */
export class HistoryError extends Error {
  override readonly name = 'HistoryError';

  constructor(message = '', options?: ErrorOptions) {
    super(printable(message), options);
  }
}
shareClass(HistoryError, 'HistoryError');

/** Thrown by a model that exceeds its own limits. The check is then inconclusive. */
export class ModelLimit extends HistoryError {}
