/** `bisim validate SPEC|BINDING TRACE…` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import type { ValidateFlags } from './runValidate.ts';
import { memoryFlag, plainText, timeoutFlag, tlcFlags } from './tlcFlags.ts';
import { commandFlags, type JarHashFlag, type CommandFlags } from './command.ts';

type Flags = CommandFlags & JarHashFlag & ValidateFlags;

const { library, community, jar, jarSha256 } = tlcFlags;

export const validateCommand = buildCommand<Flags, [string, ...string[]], CommandContext>({
  docs: {
    brief: 'Trace validation: check recorded runs of a program against a spec',
    fullDescription:
      'Checks that each recording is a behaviour of the spec; no trace spec is needed. A ' +
      'recording is a JSON Lines file of events named after the spec’s actions, written ' +
      'from any language, or an ITF trace of states. Pass a binding instead of a spec to ' +
      'rename or compose actions or to hide variables. Files of the same run are merged in ' +
      'an order consistent with their messages and timestamps. A truncated last line is ' +
      'skipped and reported. For a rejected trace, the report shows the last matched event, ' +
      'the enabled actions, the false guard and the state differences. The recording format ' +
      'is described in docs/bisim/recordings.md, and other logs in docs/bisim/logs.md.\n\n' +
      'Example: bisim validate specs/TwoPhase.tla runs/*.ndjson --config specs/TwoPhase-5RM.cfg',
  },
  parameters: {
    positional: {
      kind: 'array',
      parameter: {
        parse: plainText,
        brief: 'Spec (.tla) or binding file, followed by the recordings',
        placeholder: 'SPEC TRACE',
      },
      minimum: 1,
    },
    flags: {
      ...commandFlags,
      config: {
        kind: 'parsed',
        parse: plainText,
        brief:
          'TLC model configuration (.cfg) file (default: the binding’s model, or SPEC with the ' +
          'extension .cfg)',
        optional: true,
      },
      silent: {
        kind: 'parsed',
        parse: plainText,
        brief: 'Name of an action that may occur between events without being recorded. Repeatable',
        variadic: true,
        optional: true,
      },
      properties: {
        kind: 'boolean',
        brief: 'Check the cfg’s invariants and action properties on each run (default: on)',
        optional: true,
      },
      skipProperty: {
        kind: 'parsed',
        parse: plainText,
        brief:
          'Name of an invariant or property not to check, such as one that only bounds the model. Repeatable',
        variadic: true,
        optional: true,
      },
      map: {
        kind: 'parsed',
        parse: plainText,
        brief: 'TypeScript or JavaScript file whose default export maps a log line to events',
        optional: true,
      },
      follow: {
        kind: 'boolean',
        brief:
          'Check one log as it grows, until a rejection, Ctrl-C or an explicit --timeout. Implied by - (standard input)',
        optional: true,
      },
      merge: {
        kind: 'boolean',
        brief: 'Treat all files as one run, regardless of their run fields',
        default: false,
      },
      library,
      community,
      timeout: timeoutFlag(600),
      memory: memoryFlag('768'),
      jar,
      jarSha256,
      cache: {
        kind: 'boolean',
        brief: 'Reuse cached verdicts while the spec, recordings and options are unchanged',
        default: true,
      },
    },
  },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { runValidate } = await import('./runValidate.ts');
    return (flags: Flags, binding: string, ...traces: string[]) =>
      runCommand('validate', flags, (context) => runValidate(binding, traces, flags, context));
  },
});
