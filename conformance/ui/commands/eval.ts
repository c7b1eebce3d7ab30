/** Defines the flags and help of `bisim eval`. */
import { defineCommand, type CommandFlags } from './command.ts';
import {
  argument,
  integer,
  jarFlags,
  libraryFlags,
  modelFlags,
  parsed,
  seconds,
  specArgument,
  text,
  withDefault,
  type FlagsOf,
} from './options.ts';

const flags = {
  config: text(
    'FILE',
    'The cfg with the constants (default: that of the trace or of SPEC, if any)',
  ),
  ...modelFlags,
  trace: text(
    'FILE',
    'Take the variables from this ITF or NDJSON trace, saved failure, or output of --json',
  ),
  state: integer(
    1,
    1e9,
    'With --trace: the number of the state, counted from 1; primes refer to the one after it (default: the last)',
  ),
  timeout: withDefault('60', parsed('SECONDS', seconds, 'Time limit of one expression in seconds')),
  ...libraryFlags,
  ...jarFlags,
} as const;

export type EvalFlags = FlagsOf<typeof flags> & Partial<CommandFlags>;

const expressionArgument = argument(
  'EXPRESSION',
  'A TLA+ expression; put -- before one that starts with a minus sign (default: a prompt)',
  true,
);

export const evalCommand = defineCommand({
  name: 'eval',
  brief: 'Print the value of a TLA+ expression, or open a prompt',
  fullDescription:
    'Evaluates an expression with the definitions of a spec and the standard modules. Only the ' +
    'constants that it uses need values. Without an expression, it reads one from each line of ' +
    'the standard input; in a terminal, that is a prompt with history and completion.',
  positional: {
    kind: 'tuple',
    parameters: [...specArgument.parameters, ...expressionArgument.parameters],
  },
  flags,
  load: async () => {
    const { runEval } = await import('./eval/runEval.ts');
    return (flagValues, context, spec, expression) =>
      runEval(spec, expression, flagValues, context);
  },
});
