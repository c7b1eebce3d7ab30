/** `bisim graph SPEC` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import type { GraphFlags } from './check/graphVerb.ts';
import { plainText, tlcFlags } from './tlcFlags.ts';
import { commandFlags, type CommandFlags } from './command.ts';

type Flags = CommandFlags & GraphFlags;

export const graphCommand = buildCommand<Flags, [string], CommandContext>({
  docs: {
    brief: 'Compute, summarize and export the state graph of a model',
    fullDescription:
      'Explores the model and builds its full state graph, with the action and arguments of' +
      ' each transition. A graph reduced by SYMMETRY, VIEW or CONSTRAINT can be exported ' +
      'but not used to test code; the report says when this applies.\n\n' +
      'Example: bisim graph specs/TwoPhase.tla --out twophase.dot',
  },
  parameters: {
    positional: {
      kind: 'tuple',
      parameters: [
        { parse: plainText, brief: 'Root module of the spec (.tla file)', placeholder: 'SPEC' },
      ],
    },
    flags: {
      ...commandFlags,
      config: {
        kind: 'parsed',
        parse: plainText,
        brief: 'TLC model configuration (.cfg) file (default: SPEC with the extension .cfg)',
        optional: true,
      },
      out: {
        kind: 'parsed',
        parse: plainText,
        brief:
          'Write the graph to this file; the extension selects the format: .dot, .json, .ndjson' +
          ' or .bisim',
        optional: true,
      },
      ...tlcFlags,
      cache: {
        kind: 'boolean',
        brief: 'Reuse the cached graph when the inputs are unchanged',
        default: true,
      },
    },
  },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { graphVerb } = await import('./check/graphVerb.ts');
    return (flags: Flags, spec: string) =>
      runCommand('graph', flags, (context) => graphVerb(spec, flags, context));
  },
});
