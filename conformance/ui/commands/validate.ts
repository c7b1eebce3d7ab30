/** Defines the flags and help of `bisim validate`. */
import { UsageError } from '../../base/errors/usageError.ts';
import { defineCommand } from './command.ts';
import {
  argumentList,
  choice,
  integer,
  jarFlags,
  libraryFlags,
  memoryFlag,
  optionalToggle,
  parsed,
  repeatable,
  text,
  timeoutFlag,
  toggle,
  type FlagsOf,
  modelFlags,
} from './options.ts';

const nanosecondsByUnit: Readonly<Record<string, number>> = { ns: 1, us: 1e3, ms: 1e6, s: 1e9 };

function parseTickNs(input: string): number {
  const [, count, unit] = /^([1-9]\d{0,5})(ns|us|ms|s)$/.exec(input) ?? [];
  if (unit !== undefined) return Number(count) * nanosecondsByUnit[unit]!;
  const advice =
    'Give a whole number and one of ns, us, ms and s, such as 1ms. Exact times have 1ns.';
  throw new UsageError('number', `${JSON.stringify(input)} is not a tick of a clock`, advice);
}

const flags = {
  config: text(
    'FILE',
    'The model’s cfg (default: the binding’s model, or SPEC with the extension .cfg)',
  ),
  ...modelFlags,
  silent: repeatable(
    text('ACTION', 'Name of an action that may occur between events without being recorded'),
  ),
  maxSilent: integer(
    1,
    1e9,
    'Reject a run that needs more silent steps than this for one event (default: any number)',
  ),
  maxSteps: integer(
    1,
    1e9,
    'Limit on the steps of the search through silent steps, hidden values and event orders; exceeding it makes the result inconclusive (default: 1000000, or 100000 per event with --follow)',
  ),
  properties: optionalToggle(
    'Check the cfg’s invariants and action properties on each run (default: on)',
  ),
  skipProperty: repeatable(
    text(
      'NAME',
      'Name of an invariant or property not to check, such as one that only bounds the model',
    ),
  ),
  map: text('FILE', 'TypeScript or JavaScript file whose default export maps a log line to events'),
  follow: optionalToggle(
    'Check one log as it grows, until a rejection, Ctrl-C or an explicit --timeout. Implied by - (standard input)',
  ),
  merge: toggle(
    'Treat all files as one run, such as the logs of its nodes, regardless of their run fields',
    false,
  ),
  separate: optionalToggle(
    'Treat each file that names no run as a run of its own (default: files that may be one run must also pass as one)',
  ),
  sequential: optionalToggle(
    'Keep the order of a process’s lines although their times overlap (default: a run that needs them reordered is inconclusive)',
  ),
  format: choice(
    ['lines', 'otlp', 'itf', 'states'],
    'Format of the files; lines is a recording, or a log for --map, and states has one state on each line (default: inferred from the start of each file, or else its name)',
  ),
  precision: parsed(
    'TICK',
    parseTickNs,
    'How much later than written an event with dates or OTLP times may have ended, such as 1ms, or 1ns for exact times (default: inferred from each file)',
  ),
  repeatedLogs: choice(
    ['resent', 'distinct'],
    'What an OTLP log record is if it has no id and equals one of an earlier batch (default: the run must pass in both ways)',
  ),
  ...libraryFlags,
  timeout: timeoutFlag(),
  memory: memoryFlag('768'),
  ...jarFlags,
  cache: toggle('Reuse cached verdicts while the spec, recordings and options are unchanged', true),
} as const;

export type ValidateFlags = FlagsOf<typeof flags>;

export const validateCommand = defineCommand({
  name: 'validate',
  brief: 'Check recorded runs of a program against a spec',
  fullDescription:
    'Checks that each recording is a behaviour of the spec; no trace spec is needed. A ' +
    'recording is a JSON Lines file of events named after the spec’s actions, written ' +
    'from any language, OpenTelemetry’s JSON (OTLP), an ITF trace, or a log of states. Pass a binding instead of a spec to ' +
    'rename or compose actions or to hide variables. Files of the same run are merged in ' +
    'an order consistent with their messages and timestamps. A truncated last line is ' +
    'skipped and reported. For a rejected trace, the report shows the last matched event, ' +
    'the enabled actions, the false guard and the state differences.',
  positional: argumentList(
    'SPEC TRACE',
    'Spec (.tla), binding file, or a model’s listed name or cfg, followed by the recordings. A trace that names its model needs none',
    1,
  ),
  flags,
  load: async () => {
    const { runValidate } = await import('./runValidate.ts');
    return (flagValues, context, target, ...traces) =>
      runValidate(target, traces, flagValues, context);
  },
});
