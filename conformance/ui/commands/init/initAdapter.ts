/**
 * Implements `bisim init --language`, which writes the example lock in another language, with an
 * adapter: a program that performs spec actions on the code at Bisim's request.
 */
import { join, resolve } from 'node:path';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import type { AdapterExample } from './adapters/adapterExample.ts';
import { go } from './adapters/go.ts';
import { java } from './adapters/java.ts';
import { python } from './adapters/python.ts';
import { rust } from './adapters/rust.ts';
import { configText } from './configText.ts';
import { specFiles } from './exampleFiles.ts';
import {
  cdCommands,
  exists,
  buildInitOutcome,
  rejectExistingFiles,
  requireFolder,
  writeAll,
} from './init.ts';
import { detectPackageManager } from './projectSetup.ts';

export const adapterExamples = { go, python, rust, java } satisfies Record<string, AdapterExample>;

export type Language = keyof typeof adapterExamples;

export interface ExampleTarget {
  readonly folder: string;
  readonly cwd: string;
}

export interface InitAdapterOptions extends ExampleTarget {
  readonly language: Language;
}

const config = (command: string): string =>
  configText([`rooms: [{ specs: 'specs', exec: '${command}' }]`], { isTyped: false });

export function initAdapter({ language, ...target }: InitAdapterOptions): Outcome {
  const { command, files, filesIfAbsent = {} } = adapterExamples[language];
  return writeExample(target, {
    files: { ...specFiles, ...files, 'bisim.config.ts': config(command) },
    filesIfAbsent,
    notes: [],
    next: [`bisim replay specs/Lock.tla --exec "${command}"`, 'bisim verify'],
  });
}

interface Example extends Omit<AdapterExample, 'command'> {
  readonly notes: readonly string[];
  /** The `bisim` commands to run in the project's directory. */
  readonly next: readonly string[];
}

/** Writes an example that needs no package.json, or nothing if one of its `files` exists. */
export function writeExample({ folder: target, cwd }: ExampleTarget, example: Example): Outcome {
  const { notes, filesIfAbsent = {} } = example;
  const folder = resolve(cwd, target);
  requireFolder(folder);
  rejectExistingFiles(folder, Object.keys(example.files));
  const absentFiles = Object.entries(filesIfAbsent).filter(([path]) => !exists(join(folder, path)));
  const files = { ...example.files, ...Object.fromEntries(absentFiles) };
  writeAll(folder, files);
  // A local install does not put `bisim` on the PATH.
  const { exec } = detectPackageManager(folder);
  const next = [...cdCommands(folder, cwd), ...example.next.map((each) => `${exec} ${each}`)];
  return buildInitOutcome({ folder, written: Object.keys(files), notes, next });
}
