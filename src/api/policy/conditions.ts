/**
 * The conditions of a statement, which are about who asks. What must hold: a condition that the endpoint
 * cannot decide is never taken for true or for false.
 */
import type { Caller } from '../context.ts';
import { account } from '../table/tableArn.ts';
import { fits } from './wildcards.ts';

export const callerArn = ({ keyId }: Pick<Caller, 'keyId'>): string | undefined =>
  keyId && `arn:aws:iam::${account}:user/${keyId}`;

/** By operator, and then by key: the values of which one is to fit. */
export type Conditions = Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;

/** AWS tells no capital letters from small ones in these. */
const keys = new Map<string, (caller: Caller) => string | undefined>([
  ['aws:principalaccount', () => account],
  ['aws:principalarn', callerArn],
  ['aws:securetransport', ({ isSecure }) => String(isSecure)],
  ['aws:username', ({ keyId }) => keyId],
]);

type Test = (value: string | undefined, among: readonly string[]) => boolean;

const anyOf =
  (test: (value: string, other: string) => boolean): Test =>
  (value, among) =>
    value !== undefined && among.some((other) => test(value, other));
const not =
  (test: Test): Test =>
  (value, among) =>
    !test(value, among);

const equals = anyOf((value, other) => value === other);
const equalsInAnyCase = anyOf((value, other) => value.toLowerCase() === other.toLowerCase());
const like = anyOf(fits);

const plain: Readonly<Record<string, Test>> = {
  ArnEquals: like,
  ArnLike: like,
  ArnNotEquals: not(like),
  ArnNotLike: not(like),
  Bool: equalsInAnyCase,
  StringEquals: equals,
  StringEqualsIgnoreCase: equalsInAnyCase,
  StringLike: like,
  StringNotEquals: not(equals),
  StringNotEqualsIgnoreCase: not(equalsInAnyCase),
  StringNotLike: not(like),
};

const operators = new Map<string, Test>([
  ...Object.entries(plain),
  ...Object.entries(plain).map(([name, test]): [string, Test] => [
    `${name}IfExists`,
    (value, among) => value === undefined || test(value, among),
  ]),
  ['Null', (value, among) => equalsInAnyCase(String(value === undefined), among)],
]);

/** The first operator or key that cannot be decided; undefined: all can. */
export function undecidedIn(conditions: Conditions): string | undefined {
  const entries = Object.entries(conditions);
  const named = entries.flatMap(([, byKey]) => Object.keys(byKey));
  return (
    named.find((key) => !keys.has(key.toLowerCase())) ??
    entries.find(([operator]) => !operators.has(operator))?.[0]
  );
}

/** The id of the key that a principal stands for. */
export const keyIdIn = (principal: string): string | undefined =>
  /^arn:aws[a-z-]*:iam::\d{12}:user\/(?:[^*?]*\/)?([^*?/]+)$/.exec(principal)?.[1];

/** One user is the same in a condition as in a principal, whatever account or path is named. */
function asCaller(value: string): string {
  const keyId = keyIdIn(value);
  return keyId === undefined ? value : callerArn({ keyId })!;
}

/** Whether a value fits somebody whom nobody can have meant. */
export const fitsAnybody = (value: string): boolean =>
  ['\0', callerArn({ keyId: '\0' })!].some((stranger) => fits(stranger, value));

/** Of conditions that can be decided. */
export const holdFor = (conditions: Conditions, caller: Caller): boolean =>
  Object.entries(conditions).every(([operator, byKey]) =>
    Object.entries(byKey).every(([key, among]) =>
      operators.get(operator)!(keys.get(key.toLowerCase())!(caller), among.map(asCaller)),
    ),
  );
