import { taskError } from '../../model/taskError.ts';

/** What failed and what to do next, for the page. */
export function errorText(error: unknown): string {
  const { message, next } = taskError('explore', error);
  return next === undefined ? message : `${message}\n${next}`;
}
