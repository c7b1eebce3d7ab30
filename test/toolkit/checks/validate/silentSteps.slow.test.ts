// A run is rejected only if no behaviour matches it, however many silent steps that would take. A
// search that a limit ends is inconclusive.
import { writeFileSync } from 'node:fs';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import type { State } from '../../../../conformance/tla/transitions/transitionSystem.ts';
import { EngineValidator } from '../../../../conformance/checks/validate/engineValidator.ts';
import {
  matchTrace,
  runSync,
  Stepper,
  type TraceEvent,
} from '../../../../conformance/checks/validate/matchTrace.ts';
import { rejectionLines } from '../../../../conformance/report/text/rejectionText.ts';
import {
  type UnboundModel,
  type ValidateOptions,
  type ValidateOutcome,
} from '../../../../conformance/checks/validate/validateTraces.ts';
import { randomFrom } from '../linearize/generator.ts';
import { hasJava } from '../../tlcPresent.ts';
import { header, Recordings, validateIncrementally, type Line } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

/** Action 0 is silent. `edges[action][state]` lists the successors. */
type Edges = readonly (readonly (readonly number[])[])[];
/** An event's actions, and the parity of the state after them if it was recorded. */
type Observed = { readonly actions: readonly number[]; readonly parity: number | undefined };

/** Tries every order of the lanes and every path, without remembering any state. */
function bruteForce(
  edges: Edges,
  lanes: readonly (readonly Observed[])[],
  state: number,
  silentMax: number,
): boolean {
  const ends = (
    [action, ...rest]: readonly number[],
    from: number,
    path: number[],
    left: number,
  ): number[] =>
    action === undefined
      ? [from]
      : [
          ...edges[action]![from]!.flatMap((to) => ends(rest, to, [to], left)),
          ...edges[0]!
            [from]!.filter((to) => left > 0 && !path.includes(to))
            .flatMap((to) => ends([action, ...rest], to, [...path, to], left - 1)),
        ];
  return (
    lanes.every(({ length }) => length === 0) ||
    lanes.some(
      ([event, ...rest], i) =>
        event !== undefined &&
        [...new Set(ends(event.actions, state, [state], silentMax))].some(
          (to) =>
            (event.parity ?? to % 2) === to % 2 &&
            bruteForce(edges, lanes.with(i, rest), to, silentMax),
        ),
    )
  );
}

const eventOf = ({ actions, parity }: Observed): TraceEvent<number> => ({
  steps: actions.map((call) => ({ call })),
  changes: [parity === undefined ? undefined : (_, next) => (next as number) % 2 === parity],
});

it(
  'agrees with brute force on random systems, in one order, in any order and event by event',
  { tags: 'full' },
  () => {
    const counts = { accepted: 0, rejected: 0, needsThree: 0 };
    for (let seed = 1; seed <= 1500; seed++) {
      const below = randomFrom(seed);
      const some = <T>(n: number, make: (i: number) => T): T[] =>
        Array.from({ length: n }, (_, i) => make(i));
      const size = 3 + below(6);
      const edges = some(3, (action) =>
        some(size, (from) => [
          ...(action === 0 && below(6) > 0 ? [(from + 1) % size] : []),
          ...(below(4) === 0 ? some(1 + below(2), () => below(size)) : []),
        ]),
      );
      const lanes = some(1 + below(2), () =>
        some(1 + below(3), () => ({
          actions: some(below(4) === 0 ? 2 : 1, () => 1 + below(2)),
          parity: below(2) === 0 ? below(2) : undefined,
        })),
      );
      const silentMax = below(3) === 0 ? 1 + below(3) : Infinity;
      const expected = bruteForce(edges, lanes, 0, silentMax);
      const successors = ([from]: State, action?: number): State[] =>
        edges[action!]![from as number]!.map((to) => [to]);
      const [system, rules] = [
        { variables: ['x'], successors },
        { silent: [0], silentMax },
      ];
      const events = lanes.flat().map(eventOf);
      const interleaving = {
        lanes: lanes.map((lane, i) => lane.map((_, k) => i * lanes[0]!.length + k)),
        causes: lanes.map((lane) => lane.map(() => [])),
      };
      const { verdict } = runSync(
        matchTrace(system, events, { ...rules, starts: [[0]], interleaving }),
      );
      expect(verdict, `seed ${seed}`).toBe(expected ? 'accepted' : 'rejected');
      const stepper = new Stepper(system, rules);
      const last = events.reduce<readonly State[]>(
        (states, event) => stepper.matchEvent(event, states).map(({ state }) => state),
        [[0]],
      );
      expect(last.length > 0, `seed ${seed}`).toBe(bruteForce(edges, [lanes.flat()], 0, silentMax));
      counts[expected ? 'accepted' : 'rejected'] += 1;
      counts.needsThree += Number(expected && !bruteForce(edges, lanes, 0, 2));
    }
    expect(Math.min(...Object.values(counts))).toBeGreaterThan(100);
  },
);

describe('with silent steps that never end', () => {
  // The state is a clock and the time of the last `mark`.
  const successors = ([now, marked]: State, call?: string): State[] => {
    if (call === 'tick') return [[(now as number) + 1, marked!]];
    return [[now!, call === 'mark' ? now! : marked!]];
  };
  const verdictOf = (events: readonly TraceEvent<string>[]): string =>
    runSync(
      matchTrace({ variables: ['now', 'marked'], successors }, events, {
        silent: ['tick'],
        starts: [[0, 0]],
        stepsMax: 50_000,
      }),
    ).verdict;
  const event = (call: string, now?: number, marked?: number): TraceEvent<string> => ({
    steps: [{ call }],
    changes: [now, marked].map((value) =>
      value === undefined ? value : (_, next) => next === value,
    ),
  });

  it('returns to an event far back that needed them', () => {
    const reads = Array.from({ length: 30 }, () => event('read'));
    expect(verdictOf([event('mark'), ...reads, event('read', undefined, 7)])).toBe('accepted');
  });

  it('accepts a long run that needs many before each event', { tags: 'full' }, () => {
    const events = Array.from({ length: 5000 }, (_, i) => event('read', 12 * i));
    expect(verdictOf(events)).toBe('accepted');
  });

  it('never rejects', () => {
    expect(verdictOf([event('read', 5), event('read', 4)])).toBe('unknown');
  });
});

const recordings = new Recordings();
afterAll(() => recordings.remove());
afterEach(() => vi.restoreAllMocks());

const spec = `---- MODULE Kettle ----
EXTENDS Naturals, TLC
VARIABLES heat, cups, clock
Init == heat = 0 /\\ cups = <<>> /\\ clock = 0
Warm == heat < 9 /\\ heat' = heat + 1 /\\ UNCHANGED <<cups, clock>>
Tick == clock' = clock + 1 /\\ UNCHANGED <<heat, cups>>
Fail == heat = 3 /\\ Assert(FALSE, "lukewarm") /\\ UNCHANGED <<heat, cups, clock>>
Pour(c) == heat = 9 /\\ c \\notin DOMAIN cups /\\ heat' = 0 /\\ cups' = cups @@ (c :> 1) /\\ UNCHANGED clock
Next == Warm \\/ Tick \\/ Fail \\/ \\E c \\in {"ann", "bob"} : Pour(c)
====
`;

async function kettle(rules: Omit<UnboundModel, 'files'>, text = spec): Promise<UnboundModel> {
  writeFileSync(recordings.path('Kettle.tla'), text);
  writeFileSync(recordings.path('Kettle.cfg'), 'INIT Init\nNEXT Next\n');
  return { ...rules, files: await specFiles({ spec: recordings.path('Kettle.tla'), from: '/' }) };
}

const pour = (c: string): Line => ({
  action: 'Pour',
  changed: { cups: { '#change': [{ at: [c], put: 1 }] } },
});
const right = recordings.write('right', [header, pour('ann'), pour('bob')]);
const wrong = recordings.write('wrong', [header, pour('ann'), pour('ann')]);

type Validate = (target: UnboundModel, options?: ValidateOptions) => Promise<ValidateOutcome[]>;

const validators: Readonly<Record<string, Validate>> = {
  engine: async (target, options) => [await validateTraces(target, [right, wrong], options)],
  tlc: async (target, options) => {
    const undecided = {
      decided: new Map(),
      errors: new Map(),
      negativeControls: { rejected: 0, total: 0 },
    };
    vi.spyOn(EngineValidator.prototype, 'judge').mockResolvedValue(undecided);
    return [await validateTraces(target, [right, wrong], { explain: false, ...options })];
  },
  follow: async (target, options) => [
    await validateIncrementally(target, right, options),
    await validateIncrementally(target, wrong, options),
  ],
};

describe.skipIf(!hasJava).each(Object.entries(validators))('%s', (name, validate) => {
  const judgedBy = name === 'tlc' ? 'tlc' : 'engine';

  it(
    'takes silent steps to a fixpoint, and lets a partial update add a key',
    { tags: 'full' },
    async () => {
      const outcomes = await validate(await kettle({ silent: ['Warm'] }));
      expect(outcomes.flatMap(({ traces }) => traces)).toMatchObject([
        { verdict: 'accepted', notes: [], judgedBy },
        { verdict: 'rejected', matched: 1, judgedBy },
      ]);
      for (const { knownBad } of outcomes)
        expect(knownBad.rejected).toBe(Math.max(1, knownBad.total));
    },
  );

  it('does not blame a guard that silent steps make true', async () => {
    // TLC's diagnosis tries every action, and would stop at the assertion.
    const target = await kettle({ silent: ['Warm'] }, spec.replace('heat = 3', 'heat = 10'));
    const outcomes = await validate(target, { explain: true });
    const { falseGuard, differences } = outcomes.at(-1)!.traces.at(-1)!.rejection!;
    expect(falseGuard).toBeUndefined();
    expect(differences).toHaveLength(1);
  });

  it('is inconclusive about a wrong run if silent steps never end', { tags: 'full' }, async () => {
    const outcomes = await validate(await kettle({ silent: ['Warm', 'Tick'] }), { stepsMax: 2000 });
    const traces = outcomes.flatMap((each) => each.traces);
    expect(traces).toMatchObject([
      { verdict: 'accepted', judgedBy },
      { verdict: 'unknown', matched: 1, judgedBy },
    ]);
    expect(outcomes.at(-1)!.verdict).toBe('unknown');
    expect(outcomes.at(-1)!.problems.join()).toMatch(/wrong:3: .* 2000 steps.* --max-steps/);
  });

  it('cites a stated maximum in the rejection', async () => {
    const [outcome] = await validate(await kettle({ silent: ['Warm', 'Tick'], silentMax: 8 }));
    expect(outcome!.traces[0]).toMatchObject({ verdict: 'rejected', matched: 0 });
    expect(rejectionLines(outcome!.traces[0]!.rejection!).join()).toContain('at most 8 per event');
  });

  it.skipIf(name === 'tlc')(
    'ignores an assertion in a silent step that is not needed',
    async () => {
      const [outcome] = await validate(await kettle({ silent: ['Warm', 'Fail'] }));
      expect(outcome!.traces[0]!.verdict).toBe('accepted');
    },
  );
});

it.skipIf(!hasJava)(
  'tries other orders when the clock order leads to endless silent steps',
  async () => {
    const files = [
      recordings.write('a', [
        { ...header, process: 'a', run: 'r' },
        { ...pour('ann'), changed: { cups: { ann: 1, bob: 1 } } },
      ]),
      recordings.write('b', [{ ...header, process: 'b', run: 'r' }, pour('bob')]),
    ];
    const target = await kettle({ silent: ['Warm', 'Tick'] });
    expect((await validateTraces(target, files, { stepsMax: 2000 })).verdict).toBe('ok');
  },
);

it.skipIf(!hasJava)('gives a run the same verdict whatever other runs record', async () => {
  const verbose = recordings.write('verbose', [header, { action: 'Warm', changed: { heat: 1 } }]);
  const { traces } = await validateTraces(await kettle({ silent: ['Warm'] }), [right, verbose]);
  expect(traces).toMatchObject([
    { verdict: 'accepted', notes: ['not compared, as this run never names it: heat'] },
    { verdict: 'accepted', notes: ['not compared, as this run never names it: cups'] },
  ]);
});
