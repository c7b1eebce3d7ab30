/** The words in which other programs say how an operation ended. */
import { isObject } from '../../../../base/collections/isObject.ts';
import { isErrorName } from '../../../../project/binding/operation.ts';
import { isSuccessWord } from '../../models/resultUse.ts';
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

/** What Go prints for a nil error, and what services answer in a field such as `Err`. */
export const noErrorWords: RegExp = /^(?:ok|success|nil|null|none|noerror)$/;

export const missingKeyWords: RegExp = /^(?:err)?(?:(?:key)?notfound|no(?:such)?key)$/;

/** Whether a field only says if a read has found its key, which succeeds either way. */
export const isAboutMissingKey = (name: string, content: unknown): boolean =>
  foundFlags.includes(name.toLowerCase()) ||
  content === 404 ||
  (typeof content === 'string' && missingKeyWords.test(normalizeWord(content)));

export const wordsOf = (name: string): string[] =>
  name.split(/[\W_]+|(?=[A-Z][a-z])/).map(normalizeWord);

const errorWord =
  /\b(?:err|errors?|exception|fail|failed|failure|timeout|timed out|conflict|reject|rejected|refused|abort|aborted|denied|unavailable|not|indeterminate|crashed|unknown (?:outcome|result|status))\b/i;
const errorField = /(?:^|[^A-Za-z])(?:err|exception)|[a-z](?:Error|Exception)/;
const noError = /^(?:[^\p{L}\p{N}]*|0|false|f|no|n|none|nil|null|<nil>)$/iu;

/** Also true for `ConditionalCheckFailedException`, `ECONNRESET`, and any cause in a field such as `errno`. */
export function reportsError(name: string, content: unknown): boolean {
  // A fraction, as in `errorRate`, is a measurement.
  if (typeof content === 'number' && !Number.isInteger(content)) return false;
  if (errorField.test(name) || errorField.test(name.toLowerCase()))
    return !noError.test(String(content)) && !isSuccessWord(content);
  if (isObject(content)) return Object.entries(content).some((part) => reportsError(...part));
  if (typeof content !== 'string') return false;
  const words = content.replaceAll(/_|(?=[A-Z][a-z])/g, ' ');
  return /^E[A-Z]{5,}$/.test(content) || errorWord.test(words);
}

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
