/** States that are equivalent under a VIEW or a SYMMETRY must be counted as TLC counts them. */
import { describe, expect, it } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import type { EngineSearchResult } from '../../../../conformance/tla/engine/search/searchTypes.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const ferrySpec = String.raw`
EXTENDS Naturals, Sequences, FiniteSets, TLC
CONSTANTS Cars, Banks
VARIABLES at, deck, trips
vars == <<at, deck, trips>>
Init == at \in [Cars -> Banks] /\ deck = <<>> /\ trips = 0
Board(c) == Len(deck) < 2 /\ (\A i \in DOMAIN deck : deck[i][1] # c)
  /\ deck' = Append(deck, <<c, at[c]>>) /\ UNCHANGED <<at, trips>>
Land(b) == deck # <<>> /\ deck[1][2] # b /\ trips < 4
  /\ at' = [at EXCEPT ![deck[1][1]] = b] /\ deck' = Tail(deck) /\ trips' = trips + 1
Next == (\E c \in Cars : Board(c)) \/ \E b \in Banks : Land(b)
Alike == Permutations(Cars) \cup Permutations(Banks)
Seen == <<at, deck>>
Swap == {CHOOSE p \in Permutations(Banks) : \A b \in Banks : p[b] # b}
Onto == {f \in [Banks -> Banks] : {f[b] : b \in Banks} = Banks}
Local == LET all == Cars IN Permutations(all)
Merged == {[c \in Cars |-> d] : d \in Cars}
Nothing == {}
Pick == \E c, d \in Cars, b \in Banks : c # d /\ at[c] # b
  /\ at' = [at EXCEPT ![c] = b] /\ deck' \in {<<d>>, <<c, d>>}
  /\ trips' = (trips + IF deck = <<c>> THEN 3 ELSE 1) % 7
First == CHOOSE c \in Cars : TRUE
Blurred == <<Cardinality({at[c] : c \in Cars}), trips, at[First]>>
Favoured == Next /\ (deck' # deck /\ deck = <<>> => at[First] = deck'[1][2])
Lazy == \E r \in [n : {2}] \cup [n : {1}] : trips' = r.n /\ UNCHANGED <<at, deck>>
Together == trips < 3 \/ Cardinality({at[c] : c \in Cars}) = 2
`;

const cfg = 'INIT Init\nCONSTANTS Cars = {a, b, c} Banks = {left, right}\n';

async function exploreWith(extraCfg: string): Promise<EngineSearchResult> {
  const module = await writeModule('Ferry', ferrySpec);
  const program = await loadProgram({ module, cfgText: `${cfg}${extraCfg}\n` });
  return explore(program, { checkDeadlock: false });
}

describe.skipIf(!hasJava)('the engine', () => {
  // The expected results are TLC's, with one worker.
  it.each([
    ['NEXT Next SYMMETRY Alike', { verdict: 'ok', distinct: 45, generated: 96, depth: 11 }],
    ['NEXT Next VIEW Seen', { verdict: 'ok', distinct: 80, generated: 152, depth: 3 }],
    ['NEXT Next SYMMETRY Alike INVARIANT Together', { verdict: 'violated', property: 'Together' }],
    // TLC ignores a SYMMETRY set that has no more elements than its definition has operands.
    ['NEXT Next SYMMETRY Swap', { verdict: 'ok', distinct: 400, generated: 656, depth: 11 }],
    // In these cases the counts depend on which state represents each equivalence class.
    ['NEXT Pick VIEW Blurred', { verdict: 'ok', distinct: 22, generated: 272, depth: 5 }],
    ['NEXT Favoured SYMMETRY Alike', { verdict: 'ok', distinct: 40, generated: 78, depth: 11 }],
  ])('agrees with TLC on %s', async (extraCfg, tlcResult) => {
    expect(await exploreWith(extraCfg)).toMatchObject(tlcResult);
  });

  it.each([
    ['NEXT Next SYMMETRY Onto', 'the form of the SYMMETRY Onto'],
    ['NEXT Next SYMMETRY Local', 'the form of the SYMMETRY Local'],
    ['NEXT Next SYMMETRY Nothing', 'a SYMMETRY without any permutation'],
    ['NEXT Next SYMMETRY Merged', 'which is not a permutation'],
    [
      'NEXT Lazy VIEW Seen',
      'the order of a lazily evaluated union, under a VIEW or a SYMMETRY (Ferry.tla:',
    ],
  ])('does not decide %s, so that TLC checks it', async (extraCfg, reason) => {
    await expect(exploreWith(extraCfg)).rejects.toThrow(reason);
  });
});
