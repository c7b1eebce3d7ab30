/** `bisim validate SPEC|BINDING TRACE…` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import type { ValidateFlags } from '../validate/validateVerb.ts';
import { plainText, tlcFlags } from './tlcFlags.ts';
import { verbFlags, type JarHashFlag, type VerbFlags } from './verb.ts';

type Flags = VerbFlags & JarHashFlag & ValidateFlags;

const { library, community, timeout, memory, jar, jarSha256 } = tlcFlags;

export const validateCommand = buildCommand<Flags, [string, ...string[]], CommandContext>({
  docs: {
    brief: 'Did recorded runs obey the spec? No trace spec to write',
    fullDescription:
      'Holds recordings of running code, in any language (docs/bisim/recordings.md), to a spec: events ' +
      'bear the names of its actions. A binding in its place may rename, hide and compose. ' +
      'Recordings of one run are put in an order that the messages and the times of their events ' +
      'allow; a last line that a crash tore is passed over, and that is said. ITF traces are ' +
      'taken as recordings of states. Of a rejected trace: the last matched event, what was ' +
      'enabled there, the guard that is false, and what differs.\n\n' +
      'Example: bisim validate specs/TwoPhase.tla runs/*.ndjson --config specs/TwoPhase-5RM.cfg',
  },
  parameters: {
    positional: {
      kind: 'array',
      parameter: {
        parse: plainText,
        brief: 'The spec (.tla) or a binding, then the recordings',
        placeholder: 'SPEC TRACE',
      },
      minimum: 1,
    },
    flags: {
      ...verbFlags,
      config: {
        kind: 'parsed',
        parse: plainText,
        brief: 'A .cfg; that of the spec’s name or the binding’s model if not given',
        optional: true,
      },
      silent: {
        kind: 'parsed',
        parse: plainText,
        brief: 'An action that happens without being recorded; may be repeated',
        variadic: true,
        optional: true,
      },
      merge: { kind: 'boolean', brief: 'All files are one run, whatever they say', default: false },
      library,
      community,
      timeout,
      memory,
      jar,
      jarSha256,
      cache: { kind: 'boolean', brief: 'Take verdicts of earlier runs', default: true },
    },
  },
  loader: async () => {
    const { runVerb } = await import('./verb.ts');
    const { validateVerb } = await import('../validate/validateVerb.ts');
    return (flags: Flags, binding: string, ...traces: string[]) =>
      runVerb('validate', flags, (context) => validateVerb(binding, traces, flags, context));
  },
});
