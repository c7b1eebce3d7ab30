/**
 * Exact decimal numbers with up to 38 significant digits.
 *
 * Invariants: Each number has one canonical string. A number that exceeds AWS's range or precision
 * is rejected before it is expanded into that string.
 */
import Big from 'big.js';
import { Refused } from './refused.ts';

const digitsMax = 38;
/** Limits on the decimal exponent of the first significant digit. */
const exponentMax = 125;
const exponentMin = -130;

/** Matches small integers, which are the most common numbers and are already canonical. */
const isShort = /^(?:0|[1-9]\d{0,14})$/;

function checkExponent(exponent: number): void {
  if (exponent > exponentMax)
    throw new Refused(
      'Number overflow. Attempting to store a number with magnitude larger than supported range',
    );
  if (exponent < exponentMin)
    throw new Refused(
      'Number underflow. Attempting to store a number with magnitude smaller than supported range',
    );
}

function checked(big: Big): string {
  if (big.c[0] === 0) return '0';
  if (big.c.length > digitsMax)
    throw new Refused('Attempting to store more than 38 significant digits in a Number');
  checkExponent(big.e);
  return numberFrom(big.s < 0 ? '-' : '', big.c.join(''), big.e);
}

/** big.js discards the exponent of a zero, but DynamoDB rejects one that is out of range. */
function checkZero(text: string): void {
  const [mantissa = '', exponent] = text.split(/e/i);
  const [, fraction = ''] = mantissa.split('.');
  if (exponent !== undefined) checkExponent(Number(exponent) - fraction.length);
}

/** Validates a number from a request, and returns its canonical string. */
export function numberOf(text: string): string {
  if (isShort.test(text)) return text;
  let big: Big;
  try {
    big = new Big(text.replace(/^\+(?!-)/, ''));
  } catch {
    const what = text === '' ? '' : `: ${text}`;
    throw new Refused(`The parameter cannot be converted to a numeric value${what}`);
  }
  if (big.c[0] === 0) checkZero(text);
  return checked(big);
}

export const compareNumbers = (a: string, b: string): number => new Big(a).cmp(b);
export const sum = (a: string, b: string): string => checked(new Big(a).plus(b));
export const difference = (a: string, b: string): string => checked(new Big(a).minus(b));

/**
 * Splits a canonical number into its sign, its significant digits and the exponent of the first
 * digit. This avoids big.js, which would scan the zeros one by one: an item may hold 100,000
 * numbers with 130 zeros each.
 */
export function partsOf(number: string): { sign: -1 | 0 | 1; digits: string; exponent: number } {
  const found = /[1-9](?:[\d.]{0,38}[1-9])?/.exec(number);
  if (found === null) return { sign: 0, digits: '', exponent: 0 };
  const point = number.includes('.') ? number.indexOf('.') : number.length;
  const exponent = point - found.index - (found.index < point ? 1 : 0);
  return { sign: number.startsWith('-') ? -1 : 1, digits: found[0].replace('.', ''), exponent };
}

const zeros = '0'.repeat(-exponentMin);

/** The inverse of `partsOf`. */
export function numberFrom(sign: string, digits: string, exponent: number): string {
  const whole = exponent + 1;
  if (whole <= 0) return `${sign}0.${zeros.slice(0, -whole)}${digits}`;
  if (whole >= digits.length) return sign + digits + zeros.slice(0, whole - digits.length);
  return `${sign}${digits.slice(0, whole)}.${digits.slice(whole)}`;
}
