/**
 * Parses resource policy documents.
 *
 * Invariants:
 * - A document that violates IAM's grammar is rejected with IAM's error message.
 * - A parsed statement always has lists, even if the document used the shorthand for a single
 *   value.
 */
import { z } from 'zod';
import { textBytes } from '../../item/size.ts';
import { invalidValues } from '../errors.ts';
import type { ApiError } from '../errors.ts';
import type { Conditions } from './conditions.ts';

const bytesMax = 20 * 1_024;

export const invalidPolicy = (reason: string): ApiError =>
  invalidValues(`Invalid policy document: ${reason}`);

const oneOrMore = <T>(element: z.ZodType<T>) =>
  z.union([element.transform((each) => [each]), z.array(element).min(1)]);

const texts = oneOrMore(z.string());
const principal = z.union([
  z.literal('*').transform(() => ({ AWS: ['*'] })),
  z.partialRecord(z.enum(['AWS', 'Service', 'Federated', 'CanonicalUser']), texts),
]);
const values = oneOrMore(z.union([z.string(), z.number(), z.boolean()]).transform(String));

const statement = z.strictObject({
  Sid: z.string().optional(),
  Effect: z.enum(['Allow', 'Deny']).optional(),
  Principal: principal.optional(),
  NotPrincipal: principal.optional(),
  Action: texts.optional(),
  NotAction: texts.optional(),
  Resource: texts.optional(),
  NotResource: texts.optional(),
  Condition: z.record(z.string(), z.record(z.string(), values)).optional(),
});

const document = z.strictObject({
  Version: z.enum(['2012-10-17', '2008-10-17']).optional(),
  Id: z.string().optional(),
  Statement: oneOrMore(statement).optional(),
});

/**
 * The names in one element of a statement. A negated list, such as `NotAction`, matches all other
 * names.
 */
export interface NameList {
  readonly names: readonly string[];
  readonly isNegated: boolean;
}

export interface Statement {
  readonly isDeny: boolean;
  /** Accounts and ARNs appear verbatim, and other principals in the form `Service:NAME`. */
  readonly principals: NameList;
  readonly actions: NameList;
  readonly resources: NameList;
  readonly conditions: Conditions;
}

type Names = readonly string[] | undefined;

function parseNameList(field: string, names: Names, negatedNames: Names): NameList {
  if (names !== undefined && negatedNames !== undefined)
    throw invalidPolicy(`A statement cannot have both ${field} and Not${field}`);
  const all = names ?? negatedNames ?? [];
  if (all.length === 0) throw invalidPolicy(`Missing required field ${field}`);
  return { names: all, isNegated: names === undefined };
}

const flattenPrincipals = (raw: z.infer<typeof principal> | undefined): Names =>
  raw &&
  Object.entries(raw).flatMap(([kind, names]) =>
    names.map((name) => (kind === 'AWS' ? name : `${kind}:${name}`)),
  );

function normalizeStatement(raw: z.infer<typeof statement>): Statement {
  if (raw.Effect === undefined) throw invalidPolicy('Missing required field Effect');
  return {
    isDeny: raw.Effect === 'Deny',
    principals: parseNameList(
      'Principal',
      flattenPrincipals(raw.Principal),
      flattenPrincipals(raw.NotPrincipal),
    ),
    actions: parseNameList('Action', raw.Action, raw.NotAction),
    resources: parseNameList('Resource', raw.Resource, raw.NotResource),
    conditions: raw.Condition ?? {},
  };
}

function parsePolicyJson(text: string): unknown {
  try {
    // Reject `__proto__`: zod silently drops that property, so a statement would apply without the
    // conditions under it.
    return JSON.parse(text, (name, value: unknown) => {
      if (name === '__proto__') throw new SyntaxError(name);
      return value;
    });
  } catch {
    throw invalidPolicy('This policy contains invalid Json');
  }
}

/** Throws `ValidationException`. */
export function parsePolicy(text: string): readonly Statement[] {
  const bytes = textBytes(text);
  if (bytes > bytesMax)
    throw invalidValues(`Maximum policy size of ${bytesMax} bytes exceeded. Size: ${bytes}`);
  const json = parsePolicyJson(text);
  const { data, error } = document.safeParse(json);
  if (data === undefined) {
    const path = error.issues[0]?.path.join('.');
    throw invalidPolicy(`Syntax error in policy${path ? ` at ${path}` : ''}`);
  }
  if (data.Statement === undefined) throw invalidPolicy('Missing required field Statement');
  const ids = data.Statement.flatMap(({ Sid }) => (Sid ? [Sid] : []));
  if (new Set(ids).size < ids.length)
    throw invalidPolicy('Statement IDs (SID) in a single policy must be unique');
  return data.Statement.map(normalizeStatement);
}
