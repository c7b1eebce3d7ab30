/**
 * Implements `bisim init --language`, which writes the example lock in another language, with an
 * adapter.
 */
import { join, resolve } from 'node:path';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { lockExamples, type Language, type StandaloneExample } from './examples.ts';
import {
  cdCommands,
  exists,
  buildInitOutcome,
  rejectExistingFiles,
  requireFolder,
  writeAll,
} from './init.ts';
import { readHostProject } from './hostProject.ts';
import { detectPackageManager } from './packageManager.ts';
import { configFilesFor, editorTasks } from './projectSetup.ts';
import { readTemplates } from './templates.ts';

export interface ExampleTarget {
  readonly folder: string;
  readonly cwd: string;
}

export interface InitAdapterOptions extends ExampleTarget {
  readonly language: Language;
}

export function initAdapter({ language, ...target }: InitAdapterOptions): Outcome {
  const { command, ...example } = lockExamples[language];
  return writeExample(target, {
    ...example,
    notes: [],
    next: [`bisim replay specs/Lock.tla --exec "${command}"`, 'bisim verify'],
  });
}

interface Example extends StandaloneExample {
  readonly notes: readonly string[];
  /** The `bisim` commands to run in the project's directory. */
  readonly next: readonly string[];
}

/** Writes an example that needs no package.json, or nothing if one of its `files` exists. */
export function writeExample({ folder: target, cwd }: ExampleTarget, example: Example): Outcome {
  const { filesIfAbsent = [] } = example;
  const folder = resolve(cwd, target);
  requireFolder(folder);
  const requiredFiles = readTemplates(example.files);
  rejectExistingFiles(folder, Object.keys(requiredFiles));
  const absentFiles = filesIfAbsent.filter(({ path }) => !exists(join(folder, path)));
  const editor = configFilesFor(folder, [editorTasks]);
  const files = { ...requiredFiles, ...readTemplates(absentFiles), ...editor.files };
  const notes = [...editor.notes, ...example.notes];
  writeAll(folder, files);
  // A local install does not put `bisim` on the PATH.
  const { exec } = detectPackageManager(readHostProject(folder));
  const next = [...cdCommands(folder, cwd), ...example.next.map((each) => `${exec} ${each}`)];
  return buildInitOutcome({ folder, written: Object.keys(files), notes, next });
}
