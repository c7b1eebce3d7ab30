/** Loads a copy of the built engine in which one piece of code is replaced. */
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { onTestFinished } from 'vitest';
import type { checkModel } from '../../../../../conformance/checks/modelCheck/checkModel.ts';
import type { Engine } from './desk.ts';

/** A file of the built engine, a text that it has once, and its replacement, in which `$&` is that text. */
export type Mutation = readonly [file: string, text: string, replacement: string];

const repository = fileURLToPath(new URL('../../../../..', import.meta.url));
const engine = 'dist/conformance/tla/engine';
const modelCheck = 'dist/conformance/checks/modelCheck';
/** The copy must have the same classes of values and errors as the code that reads its results. */
const shared = [`${engine}/value`, `${engine}/errors.js`];

export function mutatedCode([file, text, replacement]: Mutation): string {
  const code = readFileSync(join(repository, engine, file), 'utf8');
  if (code.split(text).length !== 2)
    throw new Error(`${file} must have this exactly once: ${text}`);
  return code.replace(text, replacement);
}

/** Copies the engine and its callers, and links the rest, which Node then does not load again. */
function mirror(folder: string, root: string): void {
  mkdirSync(join(root, folder));
  for (const entry of readdirSync(join(repository, folder), { withFileTypes: true })) {
    const path = `${folder}/${entry.name}`;
    const isCopied = [engine, modelCheck].some(
      (each) => path.startsWith(each) || each.startsWith(`${path}/`),
    );
    if (!isCopied || shared.includes(path)) symlinkSync(join(repository, path), join(root, path));
    else if (entry.isDirectory()) mirror(path, root);
    else if (path.endsWith('.js')) copyFileSync(join(repository, path), join(root, path));
  }
}

type Loader = <T>(path: string) => Promise<T>;

function createFaultyCopy(mutation: Mutation): Loader {
  const root = mkdtempSync(join(tmpdir(), 'bisim-fault-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mirror('dist', root);
  symlinkSync(join(repository, 'node_modules'), join(root, 'node_modules'));
  writeFileSync(join(root, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(root, engine, mutation[0]), mutatedCode(mutation));
  return (path) => import(pathToFileURL(join(root, path)).href);
}

export async function faultyEngine(mutation: Mutation): Promise<Engine> {
  const load = createFaultyCopy(mutation);
  const { explore } = await load<Pick<Engine, 'explore'>>(`${engine}/explore.js`);
  const { loadProgram } = await load<Pick<Engine, 'loadProgram'>>(`${engine}/loadProgram.js`);
  return { explore, loadProgram };
}

/** This caches compiled programs, so the mutation must not be in the compiler. */
export async function faultyCheckModel(mutation: Mutation): Promise<typeof checkModel> {
  const load = createFaultyCopy(mutation);
  return (await load<{ checkModel: typeof checkModel }>(`${modelCheck}/checkModel.js`)).checkModel;
}
