// Plain JSON is read by the types of the spec, which here has no type invariant.
import { writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import type { TlaType } from '../../../../conformance/checks/types/tlaType.ts';
import { TypedDecoder } from '../../../../conformance/checks/validate/decodeByType.ts';
import { type UnboundModel } from '../../../../conformance/checks/validate/validateTraces.ts';
import { modelValue, type TlaValue } from '../../../../conformance/tla/value/value.ts';
import { hasJava } from '../../tlcPresent.ts';
import { header, Recordings, validateIncrementally, type Line } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

const spec = `---- MODULE Club ----
EXTENDS Naturals, Sequences, TLC
CONSTANTS Nodes, Open
VARIABLES votes, slots, log, msgs, door
vars == <<votes, slots, log, msgs, door>>
Init ==
  /\\ votes = [n \\in Nodes |-> {}] /\\ slots = [i \\in 0..1 |-> <<>>]
  /\\ log = <<>> /\\ msgs = {} /\\ door = [n1 |-> "shut"]
Elect(n, q) ==
  /\\ votes' = [votes EXCEPT ![n] = q] /\\ log' = Append(log, q)
  /\\ msgs' = msgs \\cup {[type |-> "won", by |-> q], [type |-> "log", by |-> <<n>>]}
  /\\ UNCHANGED <<slots, door>>
Book(i, n) == slots' = [slots EXCEPT ![i] = (n :> {i}) @@ @] /\\ UNCHANGED <<votes, log, msgs, door>>
Read == \\E m \\in msgs : msgs' = msgs \\ {m} /\\ door' = [n1 |-> "Open"] /\\ UNCHANGED <<votes, slots, log>>
Next == Read \\/ \\E n \\in Nodes : (\\E q \\in SUBSET Nodes : Elect(n, q)) \\/ \\E i \\in 0..1 : Book(i, n)
====
`;

async function club(): Promise<UnboundModel> {
  writeFileSync(recordings.path('Club.tla'), spec);
  const cfg = 'INIT Init NEXT Next CONSTANTS Nodes = {n1, n2} Open = Open';
  writeFileSync(recordings.path('Club.cfg'), cfg);
  return { files: await specFiles({ spec: recordings.path('Club.tla'), from: '/' }) };
}

const elect = (changed: Line): Line => ({
  action: 'Elect',
  args: { n: 'n1', q: ['n2', 'n1'] },
  changed,
});
const book = (slots: unknown): Line => ({ action: 'Book', changed: { slots } });
const both = ['n1', 'n2'];
const won = { type: 'won', by: both };

/** The runs whose names start with "wrong" must be rejected at their last event. */
const runs: Readonly<Record<string, readonly Line[]>> = {
  'sets under model values': [header, elect({ votes: { n1: both, n2: [] }, log: [both] })],
  'records of several kinds': [header, elect({ msgs: [won, { type: 'log', by: ['n1'] }] })],
  'integer keys': [header, book({ 0: { n2: [0] }, 1: {} })],
  'an array from zero': [header, book([{}, { n1: [1] }])],
  patterns: [header, elect({ votes: { '#partial': { n1: both } }, msgs: { '#has': [won] } })],
  'partial updates': [
    header,
    elect({
      log: { '#change': [{ append: [both] }] },
      votes: { '#change': [{ at: ['n1'], add: both }] },
    }),
    book({ '#change': [{ at: ['1', 'n2'], put: [1] }] }),
  ],
  'a bound name, and a string and a field named like model values': [
    header,
    elect({}),
    { action: 'Read', args: { m: won }, changed: { door: { n1: 'Open' } } },
  ],
  'constants and a start': [
    { ...header, constants: { Nodes: [7] }, state: { votes: { 7: [] } } },
    { action: 'Elect', changed: { votes: { 7: [7] } } },
  ],
  'an array over a constant that starts at zero': [
    { ...header, constants: { Nodes: [0, 1] } },
    { action: 'Elect', changed: { votes: [[1], []] } },
  ],
  'wrong element': [header, elect({ votes: { n1: ['n1'], n2: [] } })],
  'wrong domain': [header, elect({ votes: { n1: both } })],
  'wrong index': [header, book([{ n1: [1] }, {}])],
  'wrong explicit tuple': [header, elect({ log: [{ '#tup': both }] })],
  'wrong explicit set': [header, elect({ log: { '#set': [both] } })],
};
const verdicts = Object.keys(runs).map((name) => [
  name,
  name.startsWith('wrong') ? 'rejected' : 'accepted',
]);
const from = recordings.folder;
for (const [name, lines] of Object.entries(runs)) recordings.write(name, lines);

describe.skipIf(!hasJava)('plain JSON', () => {
  it('is read by the types of the spec', async () => {
    const { traces } = await validateTraces(await club(), Object.keys(runs), { from });
    expect(traces.map(({ name, verdict }) => [name, verdict])).toEqual(verdicts);
  });

  it('is read by an unchecked type invariant only where the actions give no type', async () => {
    const text = `---- MODULE Stale ----
EXTENDS Naturals, Sequences
VARIABLES queue, nested
TypeOK == queue \\in SUBSET Nat /\\ nested \\in SUBSET SUBSET Nat
Init == queue = <<>> /\\ nested = {}
Next == queue' = Append(queue, 1) /\\ nested' = {nested}
====`;
    writeFileSync(recordings.path('Stale.tla'), text);
    writeFileSync(recordings.path('Stale.cfg'), 'INIT Init NEXT Next');
    recordings.write('stale', [header, { action: 'Next', changed: { queue: [1], nested: [[]] } }]);
    const files = await specFiles({ spec: recordings.path('Stale.tla'), from: '/' });
    const { traces } = await validateTraces({ files }, ['stale'], { from });
    expect(traces).toMatchObject([{ verdict: 'accepted', notes: [] }]);
  });

  it('is read alike event by event', async () => {
    for (const [name, verdict] of verdicts.slice(-8, -4)) {
      const { traces } = await validateIncrementally(await club(), name!, { from });
      expect(traces[0]!.verdict, name).toBe(verdict);
    }
  });
});

describe('the decoder', () => {
  const integer: TlaType = { kind: 'integer' };
  const set = { kind: 'set', of: integer } as const;
  const createDecoder = (): TypedDecoder =>
    new TypedDecoder(new Set(['n1', 'n2']), (text) => text === 'n2');

  it('leaves an array a sequence where the spec has both', () => {
    const type: TlaType = { kind: 'union', parts: [set, { kind: 'sequence', of: integer }] };
    expect(createDecoder().decode([2, 1], type)).toEqual([2, 1]);
  });

  it('reports a guess if the type is unknown, and reads only keys that are no string of the spec', () => {
    const [decoder, type] = [createDecoder(), { kind: 'unknown', why: '' } as const];
    expect(decoder.decode({ n1: 1 }, type)).toEqual(new Map([[modelValue('n1'), 1]]));
    expect(decoder.decode({ n2: 1 }, type)).toEqual({ n2: 1 });
    expect(decoder.hasGuessed).toBe(false);
    expect(decoder.decode([1], type)).toEqual([1]);
    expect(decoder.hasGuessed).toBe(true);
  });

  it('tells the records of a union apart by their fields', () => {
    const list: TlaType = { kind: 'sequence', of: integer };
    const parts: TlaType[] = [
      { kind: 'record', fields: { ids: set } },
      { kind: 'record', fields: { ids: list, term: integer } },
    ];
    const decode = (value: TlaValue): TlaValue =>
      createDecoder().decode(value, { kind: 'union', parts });
    expect(decode({ ids: [1] })).toEqual({ ids: new Set([1]) });
    expect(decode({ ids: [1], term: 2 })).toEqual({ ids: [1], term: 2 });
  });

  it('refuses keys that turn out to be equal', () => {
    const type: TlaType = { kind: 'function', domain: { kind: 'set', of: set }, range: integer };
    const map = new Map(
      [
        [1, 2],
        [2, 1],
      ].map((key) => [key, 0]),
    );
    expect(() => createDecoder().decode(map, type)).toThrow('the key {1, 2} occurs twice');
  });
});
