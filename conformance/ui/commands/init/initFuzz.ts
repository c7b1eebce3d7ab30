/**
 * Implements `bisim init --fuzz`, which writes a small replicated protocol for `bisim fuzz` and, in
 * a language other than TypeScript, the helper file that connects it.
 */
import { resolve } from 'node:path';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { nearestConfig } from '../../../base/io/configNames.ts';
import type { AdapterExample } from './adapters/adapterExample.ts';
import { configText } from './configText.ts';
import { fuzzProject as go } from './fuzz/go.ts';
import { fuzzProject as java } from './fuzz/java.ts';
import { fuzzProject as python } from './fuzz/python.ts';
import { fuzzProject as rust } from './fuzz/rust.ts';
import { clusterFile, clusterSource } from './fuzz/typescript.ts';
import { type ExampleTarget, type Language, writeExample } from './initAdapter.ts';

export const fuzzProjects: Readonly<Record<Language, AdapterExample>> = { go, python, rust, java };

const notes = [
  'The example passes. A comment in it names one edit that makes it fail.',
  'docs/bisim/fuzz.md in the bisim package explains how to connect your own nodes.',
];

/** A config inside an existing project would hide that project's own. */
function configFiles(
  { folder, cwd }: ExampleTarget,
  source: string,
): Readonly<Record<string, string>> {
  if (nearestConfig(resolve(cwd, folder)) !== undefined) return {};
  const clusters = `clusters: [{ name: 'example', ${source} }]`;
  return { 'bisim.config.ts': configText([clusters], { isTyped: false }) };
}

export function initFuzz(target: ExampleTarget, language: Language | undefined): Outcome {
  if (language === undefined) {
    const files = { [clusterFile]: clusterSource };
    const filesIfAbsent = configFiles(target, `file: '${clusterFile}'`);
    return writeExample(target, {
      files,
      filesIfAbsent,
      notes,
      next: [`bisim fuzz ${clusterFile}`],
    });
  }
  const { command, ...project } = fuzzProjects[language];
  const filesIfAbsent = { ...project.filesIfAbsent, ...configFiles(target, `exec: '${command}'`) };
  return writeExample(target, {
    ...project,
    filesIfAbsent,
    notes,
    next: [`bisim fuzz --exec "${command}"`],
  });
}
