/**
 * Fuzzes the request parsers with corrupted input. Within one CPU second, each input must be parsed
 * or rejected with a client error. BISIM_LONG=1 gives each parser a million inputs, and BISIM_SEED
 * repeats a run.
 */
import { expect, it } from 'vitest';
import { apiErrorOf } from '../../../src/api/apiErrorOf.ts';
import { parsePolicy } from '../../../src/api/policy/document.ts';
import { SignatureVerifier } from '../../../src/api/http/signature.ts';
import { Expressions } from '../../../src/item/expressions/expressions.ts';
import { parseAttributeMap } from '../../../src/item/json.ts';
import { parseStatement } from '../../../src/item/partiql/statement.ts';
import { ValidationError } from '../../../src/item/validationError.ts';
import { fuzzParser } from '../../toolkit/parserFuzz.ts';
import type { FuzzTarget } from '../../toolkit/parserFuzz.ts';
import { pick } from '../../toolkit/parserFuzzInputs.ts';
import { signerOf } from './signer.ts';
import { isLong } from '../../tier.ts';

const runs = isLong ? 1_000_000 : 300;
const seed = Number(process.env['BISIM_SEED'] ?? 1);

const targetOf = (valid: readonly string[], read: (text: string) => unknown): FuzzTarget => ({
  generateValid: (random) => pick(random, valid),
  read: (bytes) => void read(Buffer.from(bytes).toString()),
  isRefusal: (error) => apiErrorOf(error, () => undefined).status === 400,
});

const values = parseAttributeMap({ ':n': { N: '1' }, ':s': { SS: ['a'] }, ':l': { L: [] } });
const expressions = (): Expressions => new Expressions(new Map([['#a', 'a']]), values);

/** The endpoint rejects invalid JSON before any of these parsers sees it. */
function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new ValidationError('no JSON');
  }
}

const nowMs = Date.UTC(2026, 0, 1);
const signed = await signerOf('local', 'local').sign(
  {
    method: 'POST',
    protocol: 'http:',
    hostname: 'here',
    path: '/',
    body: '{}',
    headers: { host: 'here', 'x-amz-target': 'DynamoDB_20120810.ListTables' },
  },
  { signingDate: new Date(nowMs) },
);
const signatures = new SignatureVerifier(new Map([['local', 'local']]));

const targets: Readonly<Record<string, FuzzTarget>> = {
  conditions: targetOf(
    [
      '#a.b[1] BETWEEN :n AND :n OR NOT (size(c) >= :n AND attribute_exists(d))',
      '(a IN (:n, :s, b[0]) OR contains(#a, :n)) AND begins_with(c, d) AND e <> :l',
    ],
    (text) => expressions().condition('ConditionExpression', text),
  ),
  updates: targetOf(
    [
      'SET #a = if_not_exists(#a, :n) + :n, b[2].c = list_append(d, :l) REMOVE e[0], f',
      'ADD a :n, b :s DELETE c.d :s SET e = f - :n',
    ],
    (text) => expressions().update(text),
  ),
  projections: targetOf(['#a, b.c[10].d, e[0][1]'], (text) => expressions().projection(text)),
  statements: targetOf(
    [
      `SELECT a, b.c[1] FROM "t"."i" WHERE k IN ['a', ?] AND (n BETWEEN 1 AND 2e3 OR b IS MISSING) ORDER BY k DESC`,
      `INSERT INTO t VALUE {'k': ?, 'l': [1.5, true, null, {'s': <<'a', 'b'>>}]}`,
      `UPDATE t SET a = a + 1 SET l = list_append(l, [?]) REMOVE b WHERE k = 'it''s' RETURNING ALL NEW *`,
    ],
    (text) => parseStatement(text, [{ S: 'a' }]),
  ),
  items: targetOf(
    ['{"a":{"N":"-1.5e10"},"b":{"L":[{"B":"YQ=="},{"M":{"c":{"NS":["1","20"]}}},{"NULL":true}]}}'],
    (text) => parseAttributeMap(jsonOf(text)),
  ),
  policies: targetOf(
    [
      '{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":{"AWS":["*"]},"Action":"dynamodb:Get*",' +
        '"Resource":"*","Condition":{"Bool":{"aws:SecureTransport":"false"}}}]}',
    ],
    parsePolicy,
  ),
  signatures: targetOf([signed.headers['authorization']!], (authorization) => {
    const headers = { ...signed.headers, authorization };
    return signatures.check({ path: '/', headers, body: Buffer.from('{}'), nowMs });
  }),
};

it.each(Object.entries(targets))(
  'corrupted %s are parsed or rejected in time',
  { timeout: 14_400_000 },
  (_, target) => {
    const { rejectedCount, failures } = fuzzParser(target, runs, seed);
    expect(failures).toEqual([]);
    // If a parser rejects almost nothing or everything, the fuzzing is ineffective.
    expect([rejectedCount > runs / 10, rejectedCount < runs]).toEqual([true, true]);
  },
);
