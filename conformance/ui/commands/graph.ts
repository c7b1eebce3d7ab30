/** Defines the flags and help of `bisim graph`. */
import { defineCommand, type CommandFlags } from './command.ts';
import {
  checkerFlag,
  specArgument,
  specConfig,
  specKindFlag,
  text,
  tlcFlags,
  toggle,
  type FlagsOf,
  modelFlags,
} from './options.ts';

const flags = {
  config: specConfig,
  ...modelFlags,
  out: text(
    'FILE',
    'Write the graph to this file; the extension selects the format: .dot, .json, .ndjson' +
      ' or .bisim',
  ),
  specKind: specKindFlag,
  checker: checkerFlag,
  ...tlcFlags,
  cache: toggle('Reuse the cached graph when the inputs are unchanged', true),
} as const;

export type GraphFlags = FlagsOf<typeof flags> & Partial<CommandFlags>;

export const graphCommand = defineCommand({
  name: 'graph',
  brief: 'Compute, summarize and export a model’s state graph',
  fullDescription:
    'Explores the model and builds its full state graph, with the action and arguments of' +
    ' each transition. A graph reduced by SYMMETRY or VIEW can be exported ' +
    'but not used to test code; the report says when this applies. Under a CONSTRAINT, it ' +
    'omits the steps across the bound, which replay compares too.',
  positional: specArgument,
  flags,
  load: async () => {
    const { runGraph } = await import('./check/runGraph.ts');
    return (flagValues, context, spec) => runGraph(spec, flagValues, context);
  },
});
