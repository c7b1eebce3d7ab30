/**
 * Evaluates the conditions of a policy statement. All supported condition keys describe the caller.
 *
 * Invariant: a condition that the endpoint cannot evaluate is never treated as true or as false.
 */
import type { Caller } from '../context.ts';
import { account } from '../table/tableArn.ts';
import { matchesWildcard } from './wildcards.ts';

export const callerArn = ({ keyId }: Pick<Caller, 'keyId'>): string | undefined =>
  keyId && `arn:aws:iam::${account}:user/${keyId}`;

/** By operator and then by condition key: the values, of which one must match. */
export type Conditions = Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;

/** The supported condition keys, in lowercase because AWS compares them case-insensitively. */
const conditionKeys = new Map<string, (caller: Caller) => string | undefined>([
  ['aws:principalaccount', () => account],
  ['aws:principalarn', callerArn],
  ['aws:securetransport', ({ isSecure }) => String(isSecure)],
  ['aws:username', ({ keyId }) => keyId],
]);

type Test = (value: string | undefined, candidates: readonly string[]) => boolean;

const anyOf =
  (test: (value: string, other: string) => boolean): Test =>
  (value, candidates) =>
    value !== undefined && candidates.some((other) => test(value, other));
const not =
  (test: Test): Test =>
  (value, candidates) =>
    !test(value, candidates);

const equals = anyOf((value, other) => value === other);
const equalsIgnoringCase = anyOf((value, other) => value.toLowerCase() === other.toLowerCase());
const like = anyOf(matchesWildcard);

const baseOperators: Readonly<Record<string, Test>> = {
  ArnEquals: like,
  ArnLike: like,
  ArnNotEquals: not(like),
  ArnNotLike: not(like),
  Bool: equalsIgnoringCase,
  StringEquals: equals,
  StringEqualsIgnoreCase: equalsIgnoringCase,
  StringLike: like,
  StringNotEquals: not(equals),
  StringNotEqualsIgnoreCase: not(equalsIgnoringCase),
  StringNotLike: not(like),
};

const operators = new Map<string, Test>([
  ...Object.entries(baseOperators),
  ...Object.entries(baseOperators).map(([name, test]): [string, Test] => [
    `${name}IfExists`,
    (value, candidates) => value === undefined || test(value, candidates),
  ]),
  ['Null', (value, candidates) => equalsIgnoringCase(String(value === undefined), candidates)],
]);

/** Returns the first key or operator that is not supported, or undefined if all are. */
export function findUnsupportedCondition(conditions: Conditions): string | undefined {
  const entries = Object.entries(conditions);
  const usedKeys = entries.flatMap(([, byKey]) => Object.keys(byKey));
  return (
    usedKeys.find((key) => !conditionKeys.has(key.toLowerCase())) ??
    entries.find(([operator]) => !operators.has(operator))?.[0]
  );
}

/**
 * Returns the access key ID that a user principal refers to. Each access key acts as an IAM user.
 */
export const principalKeyId = (principal: string): string | undefined =>
  /^arn:aws[a-z-]*:iam::\d{12}:user\/(?:[^*?]*\/)?([^*?/]+)$/.exec(principal)?.[1];

/** Normalizes a user ARN. In conditions, as in principals, the account and path are ignored. */
function normalizeUserArn(value: string): string {
  const keyId = principalKeyId(value);
  return keyId === undefined ? value : callerArn({ keyId })!;
}

/**
 * Whether a pattern is broad enough to match any caller. It is tested against a name that no real
 * user has.
 */
export const matchesAnyCaller = (value: string): boolean =>
  ['\0', callerArn({ keyId: '\0' })!].some((probe) => matchesWildcard(probe, value));

/** Whether all conditions hold for the caller. They must all be supported. */
export const conditionsHold = (conditions: Conditions, caller: Caller): boolean =>
  Object.entries(conditions).every(([operator, byKey]) =>
    Object.entries(byKey).every(([key, candidates]) =>
      operators.get(operator)!(
        conditionKeys.get(key.toLowerCase())!(caller),
        candidates.map(normalizeUserArn),
      ),
    ),
  );
