/** The gaps that follow from the files of a spec, which proofs, validations and guided replays share. */
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { lookalikes } from '../../../../conformance/checks/modelCheck/lint/lookalikes.ts';
import { SpecTerms } from '../../../../conformance/checks/modelCheck/lint/modelTerms.ts';
import { staticLints } from '../../../../conformance/checks/modelCheck/lint/staticLints.ts';
import { specGaps } from '../../../../conformance/checks/prove/specGaps.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { findSourceGaps } from '../../../../conformance/tla/tlc/sourceGaps.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

const moduleText = (name: string, body: string): string =>
  `---- MODULE ${name} ----\n${body}\n====`;
const translation = 'VARIABLE pc\n\\* END TRANSLATION';

const project = new ToyProject({
  'NaturalsInduction.tla': moduleText('NaturalsInduction', '====\nTHEOREM Example == TRUE'),
  'Desk.tla': moduleText(
    'Desk',
    String.raw`EXTENDS Naturals
CONSTANTS Users, Banned
VARIABLES owner, n
vars == <<owner, n>>
Room(k) == k <= 2
OldRoom(k) == k < 2
Init == owner \in Users /\ n = 0
Take == owner' \in Users /\ UNCHANGED n
Count == Room(n) /\ n' = n + 1 /\ UNCHANGED owner
Next == Take \/ Count
TypeOK == n \in Nat
Small == n <= 2
Inv == TypeOK /\ Small
Allowed == owner \notin Banned
Live == <>(n = 1)
Spec == Init /\ [][Next]_vars /\ WF_vars(Count)
Wishful == Spec /\ Live
Filtered == Next /\ Inv'
Typed == Next /\ TypeOK'
Both == [][n' >= n /\ \A u \in Users : (owner' = u) = (owner = u)]_n
Whenever == [][n' > n /\ owner' = owner]_n`,
  ),
  'Timer.tla': moduleText(
    'Timer',
    String.raw`EXTENDS Naturals
CONSTANTS Max, Min, Strict
ASSUME Max = 3 /\ Min = Max - 1
VARIABLE n
Init == n = 0
Tick == n < Max /\ n' = n + 1
Next == Tick
Reset == n' = 0
Spec == Init /\ [][Next \/ Reset]_n`,
  ),
  'Vote.tla': moduleText(
    'Vote',
    String.raw`EXTENDS Naturals
CONSTANTS Users, Banned
VARIABLES votes, members, seen, used
Len(array) == used
Has(quorum) == quorum \subseteq votes
Init == votes = {} /\ members \in [Users -> {Users}] /\ seen = [u \in Banned |-> 0] /\ used = 0
Vote == \E u \in Users : u \in members[u] /\ votes' = votes \cup {u} /\ UNCHANGED <<seen, used>>
See == \E q \in {Users} : Has(q) /\ seen' = [seen EXCEPT !["u"] = 1] /\ UNCHANGED <<votes, used>>
Fill == seen' = [seen EXCEPT ![Len(seen) + 1] = 1] /\ used' = 1 /\ UNCHANGED votes
Next == (Vote \/ See \/ Fill) /\ UNCHANGED members
Mistaken == \E u \in {Users} : u \in votes`,
  ),
  'Merged.tla': moduleText('Merged', 'Safe ==\n  /\\ TRUE\n=======\n  /\\ FALSE'),
  'Twice.tla': moduleText('Twice', '(* --algorithm Old *)\n(* --fair algorithm New *)'),
  'Nested.tla': `${moduleText('Nested', `${moduleText('Inner', '')}\nA == 1`)}\nDraft == 2`,
  'own/Root.tla': moduleText('Root', 'EXTENDS Same, Stale'),
  'own/Same.tla': moduleText('Same', ''),
  'own/Stale.tla': moduleText('Stale', 'Max == 1'),
  'own/Unused.tla': moduleText('Unused', 'Max == 1'),
  'library/Same.tla': moduleText('Same', ''),
  'library/Stale.tla': moduleText('Stale', 'Max == 2'),
  'library/Unused.tla': moduleText('Unused', 'Max == 2'),
  'NoAlgorithm.tla': `(* -- algorithm A *)\n\\* BEGIN TRANSLATION\n${translation}`,
  'NoBeginning.tla': `(* --algorithm A *)\n${translation}`,
});
afterAll(() => project.remove());

const source = { module: join(project.root, 'Desk.tla') };
const cfgOf = (text: string, banned = '{bob}') =>
  parseCfg(`CONSTANTS Users = {ann, bob} Banned = ${banned} ${text}`);

describe.skipIf(!hasJava)('without a search', { timeout: 120_000 }, () => {
  it.each([
    ['SPECIFICATION Spec INVARIANTS Inv Allowed PROPERTIES Live Whenever', []],
    ['SPECIFICATION Wishful PROPERTY Live', ['ineffective-formula:Live']],
    ['SPECIFICATION Wishful PROPERTY Spec', ['ineffective-formula:Spec']],
    ['INIT Init NEXT Filtered INVARIANT Small', ['ineffective-formula:Small']],
    ['INIT Init NEXT Typed INVARIANT Small', []],
    ['SPECIFICATION Spec PROPERTY Both', ['ineffective-formula:Both']],
    ['INIT Init NEXT Take INVARIANT Small', ['omitted-action:Count']],
    ['SPECIFICATION Spec CONSTANT Take <- Count', ['replaced-definition:Take']],
    ['SPECIFICATION Spec CONSTANT Room <- OldRoom', []],
  ])('%s has the gaps %j', async (text, expected) => {
    const lints = staticLints({ source, syntax: await loadSyntax(source), cfg: cfgOf(text) });
    expect(lints.map(({ gap, property }) => `${gap}:${property}`)).toEqual(expected);
  });

  it.each([
    ['', []],
    ['INVARIANT Mistaken', ['this set has one element, which is the whole set Users']],
  ])('lookalikes that are meant as written get no warning: %j', async (text, expected) => {
    const module = join(project.root, 'Vote.tla');
    const cfg = cfgOf(`INIT Init NEXT Next ${text}`, '{"u"}');
    const model = new SpecTerms(await loadSyntax({ module }), cfg, [module]);
    expect(lookalikes(model).map(({ message }) => message)).toEqual(expected);
  });

  it.each(['{bop}', '{ann, "bop"}'])('%s has a value that is in no state', async (banned) => {
    const cfg = cfgOf('SPECIFICATION Spec INVARIANT Allowed', banned);
    expect(staticLints({ source, syntax: await loadSyntax(source), cfg })).toMatchObject([
      { gap: 'ineffective-formula', property: 'Allowed' },
    ]);
  });

  it.each([
    ['NEXT Typed', []],
    ['NEXT Typed PROPERTIES Live Both', ['unproved-property:Live']],
    ['NEXT Filtered', ['ineffective-formula:Small']],
    ['NEXT Count', ['omitted-action:Take']],
    ['NEXT Next CONSTANT Room <- OldRoom', ['replaced-definition:Room']],
  ])('a proof with %s has the gaps %j', async (text, expected) => {
    const model = { source, syntax: await loadSyntax(source), cfg: cfgOf(`INIT Init ${text}`) };
    const gaps = specGaps(
      { ...model, invariants: ['Inv'], properties: ['Small'] },
      { result: 'proved', constants: [], obligations: [] },
    );
    expect(gaps.map(({ id, name }) => `${id}:${name}`)).toEqual(expected);
  });

  it.each([
    ['SPECIFICATION Spec CONSTANT Strict = TRUE', 'Min', []],
    ['SPECIFICATION Spec CONSTANT Strict = TRUE', 'Max', ['fixed-constant:Max']],
    ['SPECIFICATION Spec CONSTANT Strict = True', 'Min', ['suspect-formula:']],
    ['INIT Init NEXT Next CONSTANT Strict = TRUE', 'Min', ['omitted-action:Reset']],
  ])('a proof with %s for any %s has the gaps %j', async (text, open, expected) => {
    const timer = { module: join(project.root, 'Timer.tla') };
    const cfg = parseCfg(`${text} Max = 3 Min = 2`);
    const gaps = specGaps(
      { source: timer, syntax: await loadSyntax(timer), cfg, invariants: [], properties: [] },
      {
        result: 'proved',
        constants: [{ name: open, isOpen: true, description: '' }],
        obligations: [],
      },
    );
    expect(gaps.map(({ id, name = '' }) => `${id}:${name}`)).toEqual(expected);
  });
});

it.each([
  ['Merged', ['ineffective-formula']],
  ['Twice', ['ineffective-formula']],
  ['Nested', []],
  ['NaturalsInduction', []],
])('the text of %s has the gaps %j', async (name, expected) => {
  const gaps = await findSourceGaps({ module: join(project.root, `${name}.tla`) });
  expect(gaps.map(({ id }) => id)).toEqual(expected);
});

it('a used module that hides a different one is a gap', async () => {
  const libraryPaths = [join(project.root, 'library')];
  const gaps = await findSourceGaps({ module: join(project.root, 'own/Root.tla'), libraryPaths });
  expect(gaps).toMatchObject([{ id: 'shadowed-module', name: 'Stale' }]);
});

it.each(['NoAlgorithm', 'NoBeginning'])('the damaged marker of %s is a gap', async (name) => {
  const gaps = await findSourceGaps({ module: join(project.root, `${name}.tla`) });
  expect(gaps).toMatchObject([{ id: 'different-translation', name }]);
});
