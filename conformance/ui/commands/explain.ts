/** Defines the arguments and help of `bisim explain`. */
import { defineCommand } from './command.ts';
import { argument } from './options.ts';

const [subject] = argument(
  'ID|FILE',
  'The id of a gap, which the output shows in brackets, or a file with --json output (- for standard input)',
).parameters;

async function proposeGapIds(prefix: string): Promise<string[]> {
  const { readdirSync } = await import('node:fs');
  const { gapKinds } = await import('../../base/verdict/gapKinds.ts');
  const matches = (name: string): boolean => name.startsWith(prefix);
  // Any proposal would replace the shell's own completion of file names.
  return readdirSync('.').some(matches) ? [] : Object.keys(gapKinds).filter(matches);
}

const completedSubject = { ...subject, proposeCompletions: proposeGapIds };

export const explainCommand = defineCommand({
  name: 'explain',
  brief: 'Describe a gap, or explain a saved --json result',
  fullDescription:
    'For a gap, it says what was not checked, why that matters, and how to close or accept it. ' +
    'For a result, it describes what failed, what each preceding step changed, and the ' +
    'command that reproduces the failure. It exits with 0 even if that run failed. ' +
    'A file takes precedence over a gap of the same name.',
  positional: { kind: 'tuple', parameters: [completedSubject] },
  flags: {},
  load: async () => {
    const { runExplain } = await import('./explain/runExplain.ts');
    return (_flags, context, idOrPath) => runExplain(idOrPath, context);
  },
});
