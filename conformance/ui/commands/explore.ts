/** Defines the flags and help of `bisim explore`. */
import { defineCommand, type CommandFlags } from './command.ts';
import {
  argumentList,
  integer,
  jarFlags,
  libraryFlags,
  repeatable,
  seed,
  text,
  toggle,
  type FlagsOf,
  modelFlags,
} from './options.ts';

const flags = {
  config: text('FILE', 'The model’s cfg (default: that of the spec, binding or result)'),
  ...modelFlags,
  exec: text(
    'COMMAND',
    'Command that starts an adapter in any language, run without a shell. It replaces the ' +
      'binding. --debug shows what the adapter prints',
  ),
  watch: repeatable(text('EXPRESSION', 'TLA+ expression to evaluate along the path')),
  out: text('FILE', 'Write one offline HTML page for a spec or a pure binding, instead of serving'),
  port: integer(0, 65_535, 'TCP port on 127.0.0.1 (default: any free port)'),
  open: toggle(
    'Open the page in $BROWSER or the default browser, if the output is a terminal',
    true,
  ),
  seed: seed('Random seed for a deterministic running binding (default: the result’s, or 1)'),
  ...libraryFlags,
  ...jarFlags,
} as const;

export type ExploreFlags = FlagsOf<typeof flags> & CommandFlags;

export const exploreCommand = defineCommand({
  name: 'explore',
  brief: 'Step through a spec, and its code, in a browser',
  fullDescription:
    'Serves a page on this machine where you take steps by hand, see why an action is ' +
    'disabled, compare the model with the code, search for a violation, and save a path as a ' +
    'trace or a regression test. The page reloads when the spec or the code changes. The ' +
    'command prints its address and runs until Ctrl-C.',
  positional: argumentList(
    'FILE',
    'A spec (.tla), a binding, or a model’s listed name or cfg, and any saved results, scenarios or ITF traces to open',
    1,
  ),
  flags,
  load: async () => {
    const { runExplore } = await import('./explore/runExplore.ts');
    return (flagValues, context, ...paths) => runExplore(paths, flagValues, context);
  },
});
