/** The GitHub workflow of a `bisim init` project. */
import type { PackageManager } from './projectSetup.ts';
import { readTemplate } from './templates.ts';

export const workflowPath = '.github/workflows/conformance.yml';

export function workflowText({ name, version = 'latest' }: PackageManager): string {
  const text = readTemplate({ template: `project/${name}`, path: workflowPath });
  return text.replace(`${name}@latest`, `${name}@${version}`);
}
