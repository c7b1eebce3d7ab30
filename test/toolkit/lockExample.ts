import { projectExamples } from '../../conformance/ui/commands/init/examples.ts';
import { readTemplates } from '../../conformance/ui/commands/init/templates.ts';

/** The texts of the default example of `bisim init`, by path. */
export const exampleFiles: Readonly<Record<string, string>> = readTemplates(
  projectExamples.pure.files,
);
