// Tests the parser and writer of cfg files, which configure a model for TLC.

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatCfg, parseCfg, type Cfg } from '../../../../conformance/tla/spec/cfg.ts';
import { cfgForJar } from '../../../../conformance/tla/tlc/cfgSections.ts';
import { forAll } from '../../../forAll.ts';

describe('parseCfg', () => {
  it('reads every section, with comments and values of every form', () => {
    const cfg = parseCfg(`\\* a model
SPECIFICATION Spec (* of
  several lines *)
CONSTANTS
  Servers = {s1, s2}   \\* model values
  Nested = {{1, -2}, {}}
  Text = "a \\"quoted\\" } text"
  Ballots <- MCBallots
  Only <- [Other] Mine
CONSTANT None = None
INVARIANTS TypeOK, AInv
INVARIANT BInv
PROPERTIES P
ACTION_CONSTRAINT Bound
CHECK_DEADLOCK FALSE
`);
    expect(cfg).toEqual({
      specification: 'Spec',
      constants: [
        { name: 'Servers', kind: '=', value: '{ s1 , s2 }' },
        { name: 'Nested', kind: '=', value: '{ { 1 , -2 } , { } }' },
        { name: 'Text', kind: '=', value: '"a \\"quoted\\" } text"' },
        { name: 'Ballots', kind: '<-', value: 'MCBallots' },
        { name: 'Only', kind: '<-', value: 'Mine', module: 'Other' },
        { name: 'None', kind: '=', value: 'None' },
      ],
      invariants: ['TypeOK', 'AInv', 'BInv'],
      properties: ['P'],
      constraints: [],
      actionConstraints: ['Bound'],
      checkDeadlock: false,
    });
  });

  it.each([
    ['ZORK Next', '"ZORK" appears where a keyword is expected', 1, 1],
    ['INIT A\nINIT B', 'INIT is given twice', 2, 1],
    ['CONSTANT\nN 3', 'not by = or <-', 2, 1],
    ['CHECK_DEADLOCK maybe', 'TRUE or FALSE', 1, 1],
    ['CONSTANT N = {1, 2', 'never closed', 1, 14],
    ['INVARIANT 3+', 'not a valid name', 1, 11],
  ])('rejects %j with its location', (text, message, line, column) => {
    expect(() => parseCfg(text, 'M.cfg')).toThrow(
      expect.objectContaining({
        code: 'config',
        message: expect.stringContaining(message),
        location: { file: 'M.cfg', line, column },
      }),
    );
  });

  it('reads the keywords of TLC 1.8, symbols, and TRUE or FALSE as a replacement', () => {
    expect(
      parseCfg('POSTCONDITION A B _PERIODIC C CONSTANTS Up <- FALSE \\o <- Join'),
    ).toMatchObject({
      postcondition: 'A B',
      periodic: 'C',
      constants: [
        { name: 'Up', kind: '=', value: 'FALSE' },
        { name: '\\o', kind: '<-', value: 'Join' },
      ],
    });
  });

  const name = fc.stringMatching(/^[A-Z][a-z0-9]{0,8}$/);
  const value = fc.oneof(
    name,
    fc.integer().map(String),
    fc.stringMatching(/^[a-z {}=]{0,8}$/).map((text) => `"${text}"`),
    fc.array(name, { minLength: 1, maxLength: 3 }).map((names) => `{ ${names.join(' , ')} }`),
  );
  const constant = fc.oneof(
    fc.record({ name, kind: fc.constant('=' as const), value }),
    fc.record({ name, kind: fc.constant('<-' as const), value: name }),
  );
  const names = fc.array(name, { maxLength: 3 });
  const anyCfg = fc.record(
    {
      specification: name,
      constants: fc.array(constant, { maxLength: 4 }),
      invariants: names,
      properties: names,
      constraints: names,
      actionConstraints: names,
      view: name,
      checkDeadlock: fc.boolean(),
    },
    { requiredKeys: ['constants', 'invariants', 'properties', 'constraints', 'actionConstraints'] },
  );
  forAll([anyCfg])('round-trips with formatCfg', (cfg) => {
    expect(parseCfg(formatCfg(cfg as Cfg))).toEqual(cfg);
  });
});

it('blanks out what TLC cannot parse, and preserves the position of everything else', () => {
  const text = 'ALIAS A INVARIANTS B, C\r\nCONSTANTS S = {1, 2}, N = 1';
  const rest = 'INVARIANTS B  C\r\nCONSTANTS S = {1, 2}  N = 1';
  // `rolling` means a pre-release of TLC 1.8, which understands ALIAS.
  expect(cfgForJar(text, { rolling: false })).toBe(`        ${rest}`);
  expect(cfgForJar(text, { rolling: true })).toBe(`ALIAS A ${rest}`);
});
