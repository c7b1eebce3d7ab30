/** The words in which other programs say how an operation ended. */
import { isErrorName } from '../../../../project/binding/operation.ts';
import { normalizeWord } from './eventKinds.ts';

export const statusAliases: Readonly<Record<string, string>> = {
  ok: 'ok',
  success: 'ok',
  succeeded: 'ok',
  successful: 'ok',
  completed: 'ok',
  true: 'ok',
  fail: 'fail',
  failed: 'fail',
  failure: 'fail',
  rejected: 'fail',
  info: 'info',
  unknown: 'info',
  timeout: 'info',
  timedout: 'info',
  indeterminate: 'info',
  pending: 'info',
  incomplete: 'info',
  crashed: 'info',
};

export const statusAdvice =
  'Give every operation a "status" of ok, fail (no effect) or info (unknown outcome), or pass --form statuses=ok if all succeeded';

/** The names of a flag that says whether a read found its key. */
export const foundFlags: readonly string[] = ['found', 'exists', 'present'];

export const missingKeyWords: RegExp = /^(?:err)?(?:(?:key)?notfound|no(?:such)?key)$/;

/** Whether a field only says if a read has found its key, which succeeds either way. */
export const isAboutMissingKey = (name: string, content: unknown): boolean =>
  foundFlags.includes(name.toLowerCase()) ||
  content === 404 ||
  (typeof content === 'string' && missingKeyWords.test(normalizeWord(content)));

export const wordsOf = (name: string): string[] =>
  name.split(/[\W_]+|(?=[A-Z][a-z])/).map(normalizeWord);

/** `info` is left out, because it is more often the level of a log line. */
const isOutcomeWord = (word: string): boolean =>
  (Object.hasOwn(statusAliases, word) && word !== 'info') ||
  isErrorName(word) ||
  /^(?:abort|aborted|committed)$/.test(word);

/** Whether a field's name or content may say that an operation succeeded or failed. */
export function mayHoldOutcome(name: string, content: unknown): boolean {
  if (typeof content === 'string' && isOutcomeWord(normalizeWord(content))) return true;
  const words = wordsOf(name);
  // `timeout_ms: 500` is a setting, but `error_code: 500` is an outcome.
  const isSetting = typeof content === 'number' && content > 1 && !words.some(isErrorName);
  return !isSetting && words.some(isOutcomeWord);
}
