/**
 * The same input gets the same verdict, warnings and diagnosis from every entry point of the
 * toolkit: each command, the Vitest suite and the library. Only Vitest's exit code differs.
 *
 * Each row changes a small project. parity.long.test.ts has further rows of the same kinds.
 */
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
  { title: 'code that conforms', verdict: 'ok', appliesTo: [...allEntries, 'libraryValue'] },
  {
    title: 'code that lacks a guard',
    raise: 'level + 1',
    recordedActions: ['Raise', 'Raise', 'Raise', 'Raise'],
    verdict: 'violation',
    expectedOutput: ['Raise', 'level < 3'],
    appliesTo: [...replayingEntries, 'validate', 'libraryValue'],
  },
  {
    title: 'code that never returns',
    isDeferred: true,
    raise: `level === 2 ? block() : ${raise}`,
    verdict: 'inconclusive',
    expectedOutput: ['last started: Raise'],
    appliesTo: replayingEntries,
  },
  { ...running.conforms, appliesTo: ['replay', 'vitest', 'explore', 'libraryValue'] },
  running.forbiddenStep,
  { ...running.noAnswer, isDeferred: true },
  adapter.conforms,
  { ...adapter.wrongState, isDeferred: true },
  {
    title: 'running code that never returns',
    isDeferred: true,
    code: 'running',
    raise: `level === 2 ? block() : ${raise}`,
    verdict: 'inconclusive',
    expectedOutput: ['last started: Raise'],
    // `mutate` would wait ten minutes for the unmutated code, so it is left out.
    appliesTo: replayingEntries.filter((entry) => entry !== 'mutate'),
  },
  {
    title: 'an action that is never enabled',
    isDeferred: true,
    specEdit: ['Reset == level = 3', 'Reset == level = 4'],
    verdict: 'ok',
    expectedOutput: ['Reset', /never (enabled|taken)/],
    appliesTo: ['check', 'verifyOnly', ...replayingEntries],
  },
  {
    title: 'a goal that the model does not reach',
    reach: ['AtTop', 'Never'],
    verdict: 'inconclusive',
    expectedOutput: ['did not reach the goal Never'],
    appliesTo: ['check', ...goalEntries, 'libraryValue'],
  },
  {
    title: 'an action that the code cannot reach',
    isDeferred: true,
    ignored: ['Raise'],
    specEdit: ['Init == level = 0', 'Init == level = 1'],
    initialLevel: 1,
    verdict: 'inconclusive',
    appliesTo: ['replay', 'verify', 'vitest', 'library'],
  },
  {
    title: 'a violated invariant',
    cfg: 'INVARIANT Low',
    verdict: 'violation',
    expectedOutput: ['Low'],
    appliesTo: [...searchingEntries, 'simulate', 'validate', 'explore'],
  },
  {
    title: 'the engine as the only checker',
    isDeferred: true,
    checker: 'engine',
    verdict: 'ok',
    expectedOutput: ['checked by the engine alone'],
    appliesTo: ['check', ...goalEntries],
  },
  {
    title: 'TLC as the only checker',
    isDeferred: true,
    checker: 'tlc',
    verdict: 'ok',
    expectedOutput: [/TLC only|not given to the engine/],
    appliesTo: ['check', ...goalEntries],
  },
  {
    title: 'a state predicate under PROPERTY, and a premise that never holds',
    isDeferred: true,
    specEdit: ['Post ==', 'Vacuous == level > 3 => level = 9\nPost =='],
    cfg: 'PROPERTY AtRest\nINVARIANT Vacuous',
    verdict: 'inconclusive',
    expectedOutput: [
      'AtRest',
      'initial state',
      'Dial.tla:15:12: this premise in Vacuous',
      '15 | Vacuous == level > 3',
    ],
    appliesTo: searchingEntries,
  },
  {
    title: 'POSTCONDITION and ALIAS',
    isDeferred: true,
    cfg: 'POSTCONDITION Post\nALIAS Shown',
    verdict: 'ok',
    appliesTo: ['check', 'replay', 'types', 'validate', 'explore'],
  },
  {
    title: 'a section of the cfg that no checker evaluates',
    isDeferred: true,
    specEdit: ['Post ==', 'Typed == TRUE\nPost =='],
    cfg: 'TYPE Typed',
    verdict: 'inconclusive',
    expectedOutput: ['TYPE'],
    appliesTo: ['check', 'replay', 'simulate'],
  },
  {
    title: 'a false POSTCONDITION',
    isDeferred: true,
    cfg: 'POSTCONDITION Never',
    verdict: 'violation',
    expectedOutput: ['Never'],
    appliesTo: searchingEntries,
  },
  {
    title: 'an override that is bypassed',
    isDeferred: true,
    specEdit: [
      'Init == level = 0',
      'B == INSTANCE Bounds\nTop == B!Top\nInit == level \\in B!Allowed',
    ],
    cfg: 'CONSTANT Top = 4',
    verdict: 'inconclusive',
    expectedOutput: ['override of Top', /^(?!.*Established for Dial)/s],
    appliesTo: [...searchingEntries, 'simulate', 'validate'],
  },
  {
    title:
      'overrides within an instantiated module and within the spec, which apply inside invariants',
    isDeferred: true,
    specEdit: [
      'Post ==',
      'B == INSTANCE Bounds\nThree == 3\nFits == level \\in B!Allowed\nSafe == Low\nPost ==',
    ],
    cfg: 'CONSTANT Top <- [Bounds]Three\nCONSTANT Low <- [Dial]Post\nINVARIANTS Fits Safe',
    verdict: 'ok',
    appliesTo: allEntries,
  },
  {
    title: 'an override within a module, which leaves the invariant of that name alone',
    isDeferred: true,
    cfg: 'CONSTANT Low <- [Dial]InRange\nINVARIANT Low',
    verdict: 'violation',
    expectedOutput: ['Low'],
    appliesTo: [...searchingEntries, 'simulate', 'validate', 'explore'],
  },
  { ...engineOnlyProperty, isDeferred: true, appliesTo: ['check', 'replay'] },
  {
    title: 'a syntax error',
    specEdit: ['level > 0 /\\', 'level > 0) /\\'],
    verdict: 'invalid',
    expectedOutput: [/Dial\.tla(:|, line )6\b/],
    appliesTo: allEntries,
  },
  {
    title: 'an expression that cannot be evaluated',
    isDeferred: true,
    specEdit: ['level > 0 /\\', '1 \\div (level - 1) < 9 /\\ level > 0 /\\'],
    verdict: 'invalid',
    expectedOutput: [/Dial\.tla(:|, line )6\b/],
    appliesTo: [...searchingEntries, 'simulate'],
  },
  {
    title: 'an unknown keyword in the cfg',
    isDeferred: true,
    cfg: 'CHECK_DEADLOCK TRUE\nINVARAINT Low',
    verdict: 'invalid',
    expectedOutput: [/Dial\.cfg(:|, line )4\b/, 'INVARAINT'],
    appliesTo: allEntries,
  },
];

describe.skipIf(!hasJava)('every entry point gives the same result', () => testParity(rows));
