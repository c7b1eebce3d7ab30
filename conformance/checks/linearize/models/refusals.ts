/**
 * Tells the reply of a write that may report a refusal, such as `false` or `"READONLY"`, from a
 * receipt, such as a version or an ETag. A suspect reply only leads to a second reading, so a
 * receipt that is mistaken for one matters only if its write is read.
 */
import { isObject } from '../../../base/collections/isObject.ts';
import { isSuccessWord } from './resultUse.ts';

/** The operations that return nothing in every built-in model. */
export const plainWrites: ReadonlySet<string> = new Set(
  'put write set insert append delete enqueue push deposit'.split(' '),
);

/** The updates whose result a built-in model compares if it is a flag or a count. */
export const conditionalWrites: ReadonlySet<string> = new Set(
  'add remove increment decrement acquire release transfer'.split(' '),
);

const receiptWord =
  /^(?:true|t|yes|y|applied|accepted|acked|acknowledged|committed|created|updated|inserted|deleted|removed|replaced|written|saved|queued|enqueued)$/i;
const troubleWord = /(?:\b|_)(?:err|fail|time|conflict|reject|refus|abort|denied|unavail|not?\b)/i;
const outcomeField = /^(?:(?:http_?)?status(?:_?code)?|code|ok|success|result|outcome)$/i;

export const isHttpError = (code: number): boolean => code >= 400 && code < 600;

export function mayBeRefusal(reply: unknown): boolean {
  if (typeof reply === 'boolean') return !reply;
  if (typeof reply === 'number') return reply <= 0 || isHttpError(reply);
  if (typeof reply === 'string') return isSuspectText(reply);
  if (Array.isArray(reply)) return reply.some((part) => part === false || isTroubleText(part));
  return isObject(reply) && (Object.values(reply).includes(false) || hasSuspectField(reply));
}

const isTroubleText = (part: unknown): boolean =>
  typeof part === 'string' && troubleWord.test(part);

export const isReceiptWord = (word: string): boolean => receiptWord.test(word);

/** Any unknown phrase may be an error, whereas an identifier has digits. */
function isSuspectText(text: string): boolean {
  if (isSuccessWord(text) || receiptWord.test(text)) return false;
  if (/^-?\d+$/.test(text)) return mayBeRefusal(Number(text));
  return /^\D+$|^[45]\d\d\b/.test(text) || troubleWord.test(text);
}

const hasSuspectField = (reply: unknown): boolean =>
  isObject(reply) && Object.entries(reply).some(([name, part]) => isSuspectField(name, part));

function isSuspectField(name: string, part: unknown): boolean {
  if (/err|exception|fail/i.test(name)) return Boolean(part) && !isSuccessWord(part);
  // The status 0 is a success, unlike `ok: 0`.
  if (part === 0) return /^(?:ok|success)$/i.test(name);
  return outcomeField.test(name) ? mayBeRefusal(part) : hasSuspectField(part);
}
