/** Defines the flags and help of `bisim types`. */
import { defineCommand } from './command.ts';
import {
  jarFlags,
  libraryFlags,
  specArgument,
  specConfig,
  text,
  toggle,
  modelFlags,
} from './options.ts';

const flags = {
  config: specConfig,
  ...modelFlags,
  out: text('FILE', 'Output file (default: <Module>.types.ts next to the spec)'),
  from: text(
    'MODULE',
    'Module specifier from which the generated file imports Bisim (default: bisim)',
  ),
  check: toggle('Write nothing; exit with 1 if the generated file is out of date', false),
  ...libraryFlags,
  ...jarFlags,
} as const;

export const typesCommand = defineCommand({
  name: 'types',
  brief: 'Generate TypeScript types and Zod schemas from a spec',
  fullDescription:
    'Infers the types of variables from TypeOK (or from Init and the actions), of action ' +
    'arguments from the quantifiers in Next, and of constants from the cfg. A binding ' +
    'that uses these types does not compile if it omits an action.',
  positional: specArgument,
  flags,
  load: async () => {
    const { writeTypes } = await import('../../checks/types/writeTypes.ts');
    const { typesOutcome } = await import('../../report/outcomes/typesOutcome.ts');
    return (
      { config: cfg, library: libraries, ...rest },
      { cwd, signal, modelFlags: request },
      spec,
    ) =>
      writeTypes({
        ...rest,
        spec,
        cwd,
        signal,
        modelFlags: request,
        ...(cfg !== undefined && { cfg }),
        ...(libraries && { libraries }),
      }).then(typesOutcome);
  },
});
