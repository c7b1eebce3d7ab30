/** Further rows of the kinds that parity.slow.test.ts has. A regression test belongs there. */
import { describe } from 'vitest';
import {
  adapter,
  allEntries,
  engineOnlyProperty,
  goalEntries,
  raise,
  replayingEntries,
  running,
  searchingEntries,
  testParity,
  type Row,
} from './paritySuite.ts';
import { hasJava } from './tlcPresent.ts';

const rows: readonly Row[] = [
  running.wrongState,
  adapter.forbiddenStep,
  adapter.noAnswer,
  {
    title: 'code that misses a step',
    raise: 'level < 2 ? level + 1 : undefined',
    verdict: 'violation',
    expectedOutput: ['Raise', 'not enabled in the code'],
    appliesTo: [...replayingEntries, 'explore'],
  },
  {
    title: 'code that throws',
    raise: `level === 2 ? jam() : ${raise}`,
    verdict: 'violation',
    expectedOutput: ['Raise', 'the dial is jammed'],
    appliesTo: [...replayingEntries, 'explore'],
  },
  {
    title: 'goals that are reached',
    reach: ['AtTop', 'Reset'],
    verdict: 'ok',
    appliesTo: ['check', ...goalEntries],
  },
  {
    title: 'a goal that the spec does not define',
    reach: ['AtBottom'],
    verdict: 'invalid',
    expectedOutput: ['the goal AtBottom is not an operator of Dial'],
    appliesTo: ['check', ...goalEntries],
  },
  {
    title: 'a goal that only the model reaches',
    code: 'running',
    ignored: ['Reset'],
    reach: ['AtTop', 'Reset'],
    verdict: 'inconclusive',
    expectedOutput: ['the code did not reach the goal Reset'],
    appliesTo: goalEntries,
  },
  {
    title: 'a deadlock',
    specEdit: [
      'Raise \\/ Lower \\/ Reset',
      'Raise \\/ (level < 3 /\\ Lower) \\/ (FALSE /\\ Reset)',
    ],
    verdict: 'violation',
    expectedOutput: [/deadlock|no successor/i],
    appliesTo: [...searchingEntries, 'explore'],
  },
  {
    title: 'an unknown name in the cfg',
    cfg: 'INVARIANT Missing',
    verdict: 'invalid',
    expectedOutput: [/Dial\.cfg(:|, line )3\b/, 'Missing'],
    appliesTo: allEntries,
  },
  // CI gives these two rows to fewer entry points.
  running.conforms,
  engineOnlyProperty,
  // CI has the following rows in combination.
  {
    title: 'a state predicate under PROPERTY',
    specEdit: ['Post ==', 'Unused == TRUE\nPost =='],
    cfg: 'PROPERTY AtRest',
    verdict: 'inconclusive',
    expectedOutput: ['AtRest', 'initial state'],
    appliesTo: searchingEntries,
  },
  {
    title: 'a premise that never holds',
    specEdit: ['Post ==', 'Vacuous == level > 3 => level = 9\nPost =='],
    cfg: 'INVARIANT Vacuous',
    verdict: 'ok',
    expectedOutput: ['Dial.tla:15:12: this premise in Vacuous', '15 | Vacuous == level > 3'],
    appliesTo: searchingEntries,
  },
  {
    title: 'POSTCONDITION',
    cfg: 'POSTCONDITION Post',
    verdict: 'ok',
    appliesTo: allEntries.filter((entry) => entry !== 'simulate'),
  },
  { title: 'ALIAS', cfg: 'ALIAS Shown', verdict: 'ok', appliesTo: allEntries },
  {
    title: '_PERIODIC',
    specEdit: ['Post ==', 'Unused == TRUE\nPost =='],
    cfg: '_PERIODIC Report',
    verdict: 'inconclusive',
    appliesTo: [...searchingEntries, 'simulate'],
  },
  {
    title: 'an override within a module',
    specEdit: [
      'Post ==',
      'B == INSTANCE Bounds\nThree == 3\nFits == level \\in B!Allowed\nPost ==',
    ],
    cfg: 'CONSTANT Top <- [Bounds]Three\nINVARIANT Fits',
    verdict: 'ok',
    appliesTo: allEntries,
  },
  {
    title: 'an override within a module, which applies inside an invariant',
    specEdit: ['Post ==', 'Safe == Low\nPost =='],
    cfg: 'CONSTANT Low <- [Dial]Post\nINVARIANT Safe',
    verdict: 'ok',
    appliesTo: allEntries,
  },
];

describe.skipIf(!hasJava)('every entry point gives the same result', () => testParity(rows));
