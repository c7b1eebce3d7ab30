/** Tests what is read from a .launch file before its spec is parsed. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { UsageError } from '../../../../conformance/base/errors/usageError.ts';
import { readAssignments } from '../../../../conformance/project/config/flagModel/launch/assignments.ts';
import { ignoredSettings } from '../../../../conformance/project/config/flagModel/launch/ignoredSettings.ts';
import { LaunchFile } from '../../../../conformance/project/config/flagModel/launch/launchFile.ts';
import { launchText, type Settings } from './launchText.ts';

const parse = (text: string): LaunchFile => new LaunchFile('Toy.launch', text);
const fileOf = (settings: Settings): LaunchFile => parse(launchText(settings));

describe('the XML', () => {
  const valid = launchText({ view: 'x', constants: ['N;;2;0;0'], mcMode: true });
  const withType = (type: string): string => valid.replace('<launchC', `${type}<launchC`);

  it.each([
    ['an included file', withType('<!DOCTYPE a [<!ENTITY x SYSTEM "Toy.tla">]>'), 'not allowed'],
    ['an entity', withType('<!DOCTYPE a [<!ENTITY x "y"><!ENTITY z "&x;&x;">]>'), 'not allowed'],
    ['an unknown entity', valid.replace('"x"', '"&constructor;"'), 'unknown entity'],
    ['a repeated setting', valid.replace('mcMode', 'view'), 'view is given twice'],
    ['a repeated attribute', valid.replace('value="x"', 'value="x" value="y"'), 'repeated'],
    ['no end', valid.replace('</launchConfiguration>', ''), 'never closed'],
    ['another type', valid.replace('org.lamport', 'org.eclipse'), 'not a model of the TLA+'],
  ])('is rejected with %s', (_, text, message) => {
    expect(() => parse(text)).toThrow(message);
  });

  it('keeps the text of a value', async () => {
    const texts = fc.string({ unit: fc.constantFrom(...'a&<>"\'; \t\n/=∈'.split('')) });
    await fc.assert(
      fc.property(texts, (text) => {
        expect(fileOf({ list: [text] }).list('list')).toEqual([text]);
      }),
    );
  });

  it('is read or rejected with advice, however it is damaged', async () => {
    const insertions = fc.constantFrom(
      '',
      '<',
      '>',
      '"',
      '&',
      '/',
      ';',
      '<!--',
      '<a>',
      '&#99999999;',
    );
    const edits = fc.array(fc.tuple(fc.nat(valid.length), fc.nat(8), insertions), { maxLength: 3 });
    await fc.assert(
      fc.property(edits, (list) => {
        let text = valid;
        for (const [at, length, inserted] of list)
          text = text.slice(0, at) + inserted + text.slice(at + length);
        try {
          readAssignments(parse(text), 'constants');
          ignoredSettings(parse(text), []);
        } catch (error) {
          if (!(error instanceof UsageError)) throw error;
        }
      }),
      { numRuns: 1_000 },
    );
  });
});

describe('an assignment', () => {
  const read = (entry: string): unknown => readAssignments(fileOf({ list: [entry] }), 'list')[0];

  it.each([
    ['N;;1;0;0', { kind: 'expression', value: '1' }],
    ['N;;1;0', { kind: 'expression', value: '1' }],
    ['N;;1', { kind: 'expression', value: '1' }],
    ['N;;"a;b";0;0', { kind: 'expression', value: '"a;b"' }],
    ['N;;N;1;0', { kind: 'model value' }],
    ['N;;{a, b};1', { kind: 'set' }],
    ['N;;{a, b};1;1', { kind: 'symmetric set' }],
    ['F;a:b:;a + b;0;0', { parameters: ['a', 'b'], value: 'a + b' }],
  ])('%s is read', (entry, expected) => {
    expect(read(entry)).toMatchObject(expected);
  });

  it.each(['N', 'N INVARIANT X;;1;0;0', 'F;a) == 1 G(b:;1;0;0', 'N;;{1};0;1'])(
    '%s is rejected',
    (entry) => {
      expect(() => read(entry)).toThrow('is malformed');
    },
  );
});

it.each<[Settings, string[]]>([
  [{ mcMode: true, dfidMode: false, maxSetSize: 1_000_000, numberOfWorkers: 4 }, []],
  [{ modelExpressionEval: '\t', TLCCmdLineParameters: '-workers 2 -deadlock' }, []],
  [{ mcMode: false, dfidMode: true }, ['mcMode']],
  [{ dfidMode: true }, ['dfidMode']],
  [{ TLCCmdLineParameters: '-workers 2 -simulate' }, ['TLCCmdLineParameters']],
  [{ modelExpressionEval: '1 + 1', maxSetSize: 10 }, ['modelExpressionEval', 'maxSetSize']],
  [{ future: ['x'], modelBehaviorFairness: 'WF_x(A)' }, ['future', 'modelBehaviorFairness']],
])('of %j, these settings are reported as not applied: %j', (settings, keys) => {
  expect(ignoredSettings(fileOf(settings), []).map(({ key }) => key)).toEqual(keys);
});
