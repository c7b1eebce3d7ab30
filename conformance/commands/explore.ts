/** `bisim explore [SPEC | BINDING] [RESULT…]` on the command line. */
import { buildCommand, type CommandContext } from '@stricli/core';
import type { ExploreFlags } from './explore/exploreVerb.ts';
import { jarFlags, plainText, tlcFlags, wholeNumber } from './tlcFlags.ts';
import { commandFlags, type CommandFlags } from './command.ts';

type Flags = CommandFlags & ExploreFlags;

const text = (brief: string) =>
  ({ kind: 'parsed', parse: plainText, brief, optional: true }) as const;

export const exploreCommand = buildCommand<Flags, string[], CommandContext>({
  docs: {
    brief: 'Step through a spec and its implementation side by side, in a browser',
    fullDescription:
      'Serves a page on this machine where you take steps by hand, see why an action is ' +
      'disabled, compare the model with the code, search for a violation, and save a path as a ' +
      'trace or a regression test. The page reloads when the spec or the code changes. The ' +
      'command prints its address and runs until Ctrl-C.\n\n' +
      'Example: bisim explore specs/TwoPhase.tla --watch TypeOK',
  },
  parameters: {
    positional: {
      kind: 'array',
      minimum: 1,
      parameter: {
        parse: plainText,
        brief: 'A spec (.tla) or a binding, and any saved results, scenarios or ITF traces to open',
        placeholder: 'FILE',
      },
    },
    flags: {
      ...commandFlags,
      config: text(
        'TLC model configuration (.cfg) file (default: that of the spec, binding or result)',
      ),
      exec: text(
        'Command that starts an adapter in any language, run without a shell. It replaces the ' +
          'binding. --debug shows what the adapter prints',
      ),
      watch: { ...text('TLA+ expression to evaluate along the path. Repeatable'), variadic: true },
      out: text('Write one offline HTML page for a spec or a pure binding, instead of serving'),
      port: {
        kind: 'parsed',
        parse: wholeNumber(0, 65_535),
        brief: 'TCP port on 127.0.0.1 (default: any free port)',
        optional: true,
      },
      open: {
        kind: 'boolean',
        brief: 'Open the page in $BROWSER or the default browser, if the output is a terminal',
        default: true,
      },
      seed: {
        kind: 'parsed',
        parse: wholeNumber(0, 2 ** 31 - 1),
        brief: 'Random seed for a deterministic running binding (default: the result’s, or 1)',
        optional: true,
      },
      library: tlcFlags.library,
      community: tlcFlags.community,
      ...jarFlags,
    },
  },
  loader: async () => {
    const { runCommand } = await import('./command.ts');
    const { exploreVerb } = await import('./explore/exploreVerb.ts');
    return (flags: Flags, ...paths: string[]) =>
      runCommand('explore', flags, (context) => exploreVerb(paths, flags, context));
  },
});
