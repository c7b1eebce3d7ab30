/** Defines the flags and help of `bisim check`. */
import { fstatSync } from 'node:fs';
import { UsageError } from '../../base/errors/usageError.ts';
import { defaultLimits } from '../../base/limits/limits.ts';
import { defineCommand, type CommandFlags } from './command.ts';
import {
  choice,
  integer,
  memoryFlag,
  optionalToggle,
  parseSimulate,
  parseSteps,
  parseWorkers,
  parsed,
  reachFlag,
  repeatable,
  secondOpinionFlags,
  seconds,
  seed,
  specArgument,
  specKindFlag,
  text,
  timeoutFlag,
  tlcFlags,
  toggle,
  type FlagsOf,
  modelFlags,
} from './options.ts';
import { tuneForSearch } from './v8Tuning.ts';

const flags = {
  config: repeatable(
    text('FILE', 'TLC model configuration (.cfg) file (default: SPEC with the extension .cfg)'),
  ),
  ...modelFlags,
  workers: parsed(
    'N',
    parseWorkers,
    'Number of threads, or auto for one per CPU core (default: 1, which gives the ' +
      'shortest counterexamples; with --budget or --steps, every core that --memory allows)',
  ),
  budget: parsed(
    'SECONDS',
    seconds,
    'Search a model of any size for deep bugs for this long, instead of enumerating it. A pass is a sample, and omits liveness',
  ),
  steps: parsed(
    'N',
    parseSteps,
    'Like --budget, but repeatable: the number of steps in all, or of each worker, as in 5000,4800',
  ),
  seed: seed('With --budget or --steps: the random seed (default: 1)'),
  simulate: parsed(
    'SETTINGS',
    parseSimulate,
    'Check random behaviours instead of all states. Format and defaults: ' +
      'num=1000,depth=100,seed=1 (in TLC, num is per worker)',
  ),
  dfid: integer(
    1,
    1_000_000,
    'Use depth-first iterative deepening up to this depth instead of breadth-first search',
  ),
  liveness: choice(
    ['default', 'final', 'off'],
    'When to check temporal properties: periodically (default), once after all states are' +
      ' found (final), or never (off skips the cfg’s PROPERTIES)',
  ),
  reach: reachFlag('the model'),
  specKind: specKindFlag,
  continue: toggle('Keep searching after an invariant is violated', false),
  deadlock: {
    ...optionalToggle(
      'Report states without successors as errors (default: the cfg’s CHECK_DEADLOCK, else ' +
        'on)',
    ),
    withNegated: true,
  },
  coverage: optionalToggle(
    'Also report coverage per expression; --no-coverage collects none and is faster ' +
      '(default: per action)',
  ),
  checkpoint: integer(
    1,
    100_000,
    'Save a checkpoint to the --recover directory at this interval, in minutes (default: ' + '30)',
  ),
  recover: text(
    'DIR',
    'Checkpoint directory; an interrupted search resumes from its latest checkpoint',
  ),
  distributed: integer(
    0,
    256,
    'Run distributed TLC with this many local worker processes; 0 waits for remote ones ' +
      '(see bisim worker)',
  ),
  host: text(
    'HOST',
    'With --distributed: host name at which remote workers reach this machine, without authentication (default: ' +
      'loopback)',
  ),
  port: integer(
    1,
    65_535,
    'With --distributed: TCP port that workers connect to (default: 10997 with ' +
      '--distributed 0, else any free port)',
  ),
  save: text(
    'DIR',
    'Write counterexamples to this directory as ITF (for bisim replay --trace) and NDJSON',
  ),
  translate: optionalToggle(
    'Translate the PlusCal algorithm to TLA+ in a temporary copy before checking; SPEC is' +
      ' not modified',
  ),
  writeTranslation: optionalToggle('Like --translate, but also write the translation into SPEC'),
  ...tlcFlags,
  timeout: timeoutFlag(defaultLimits.searchTimeoutMs),
  memory: memoryFlag(
    'a quarter of system memory; with --budget or --steps, at most 330 per worker or 1000 in all, whichever is more',
  ),
  ...secondOpinionFlags,
  allowOverrides: toggle(
    'Allow TLC to run Java operator overrides (classes and jars next to the spec), which ' +
      'can write files and start programs; use only with trusted specs',
    false,
  ),
  allowWrites: optionalToggle('Allow the spec to write files with the modules Json and CSV'),
  cache: toggle('Reuse the cached result while the spec, model and options are unchanged', true),
  watch: toggle(
    'Check again whenever a model file changes: the engine’s result first, then TLC’s',
    false,
  ),
} as const;

export type CheckFlags = Omit<FlagsOf<typeof flags> & Partial<CommandFlags>, 'watch'>;

/** Whether both are one terminal, pipe or file. */
function isStderrStdout(): boolean {
  if (process.stdout.isTTY && process.stderr.isTTY) return true;
  const [stdout, stderr] = [fstatSync(1), fstatSync(2)];
  return stdout.ino !== 0 && stdout.ino === stderr.ino && stdout.dev === stderr.dev;
}

export const checkCommand = defineCommand({
  name: 'check',
  brief: 'Model-check a spec, and explain its counterexamples',
  fullDescription:
    'Checks a spec against one or more model configurations and reports state counts, ' +
    'action coverage and counterexamples. Bisim’s own engine searches first, and TLC confirms ' +
    'its result. TLC is downloaded on first use. Results are ' +
    'cached until an input changes. Use --budget for a model that is too large to enumerate.',
  positional: specArgument,
  flags,
  load: async () => {
    const { runCheck } = await import('./check/runCheck.ts');
    tuneForSearch();
    return async (flagValues, context, spec) => {
      // Nobody waits in front of a CI job, or of a program that reads the report.
      const isWhole =
        !flagValues.json && !flagValues.reporter?.length && !context.environment['CI'];
      if (!flagValues.watch)
        return runCheck(spec, flagValues, context, { isWhole, isShared: isStderrStdout() });
      const { runWatch } = await import('./check/runWatch.ts');
      if (flagValues.json || (flagValues.reporter ?? []).some(({ kind }) => kind !== 'text'))
        throw new UsageError('flags', '--watch prints text only', 'Remove --json and --reporter.');
      const print = (output: string): void => void process.stdout.write(output);
      return runWatch(spec, flagValues, { ...context, print, isTTY: process.stdout.isTTY });
    };
  },
});
