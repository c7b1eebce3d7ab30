/**
 * The fixture for the bad-input tests: the toy project with invalid files of each kind and
 * misbehaving bindings, plus helpers that find what a run leaves behind.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, closeSync, mkdirSync, openSync, readdirSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { toyFiles, ToyProject } from './toyProject.ts';
import { isLong } from '../tier.ts';

/** The size of the files of random bytes: 1 GB with BISIM_LONG=1. */
export const noiseBytes = isLong ? 1 << 30 : 20 << 20;

const endlessSpec = `---- MODULE Endless ----
EXTENDS Naturals
VARIABLE count
Init == count = 0
Count == count' = count + 1
Spec == Init /\\ [][Count]_count
CountInv == count >= 0
====
`;

const runningBindingSource = (
  body: string,
): string => `import { answer, apply, invoke } from '../src/register.ts';
type State = { value: string; call: Record<string, string> };
type Subject = { state: State };
const step = (s: Subject, next: State | undefined) =>
  next === undefined ? false : ((s.state = next), true);
export const running = {
  name: 'running',
  spec: 'specs/Register.tla',
  model: 'specs/MCRegister.cfg',
  stepMs: 400,
  start: ({ Clients }: { Clients: Set<string> }): Subject => ({
    state: { value: 'none', call: Object.fromEntries([...Clients].map((c) => [c, 'idle'])) },
  }),
  observe: (s: Subject) => s.state,
  actions: {
${body}
  },
};
`;

const correctActions = {
  Invoke: '    Invoke: (s: Subject, { c }: { c: string }) => step(s, invoke(s.state, c)),',
  Apply: '    Apply: (s: Subject, { c }: { c: string }) => step(s, apply(s.state, c)),',
  Answer: '    Answer: (s: Subject, { c }: { c: string }) => step(s, answer(s.state, c)),',
};
const bindingWithActions = (overrides: Partial<typeof correctActions> = {}): string =>
  runningBindingSource(Object.values({ ...correctActions, ...overrides }).join('\n'));

const files = {
  'specs/Other.cfg': 'SPECIFICATION Spec\nCONSTANTS Acceptors = {a1}\nINVARIANT Agreement\n',
  'specs/Endless.tla': endlessSpec,
  'specs/Endless.cfg': 'SPECIFICATION Spec\nINVARIANT CountInv\nCHECK_DEADLOCK FALSE\n',
  'it\'s a "dir"/Register.tla': toyFiles['specs/Register.tla'],
  'it\'s a "dir"/Register.cfg': toyFiles['specs/MCRegister.cfg'],
  'it\'s a "dir"/history.jsonl':
    '{"process":"c1","op":"put","key":"k","value":1,"result":null,"invoke":1,"return":2,"status":"ok"}\n' +
    '{"process":1,"op":"get","key":"k","result":1,"invoke":8,"return":9,"status":"ok"}\n',
  'test/endless.ts': `export const endless = {
  name: 'endless', spec: 'specs/Endless.tla', model: 'specs/Endless.cfg',
  init: () => ({ count: 0 }), view: (s: { count: number }) => s,
  actions: { Count: (s: { count: number }) => ({ count: s.count + 1 }) },
};\n`,
  'test/throws.ts': toyFiles['test/register.ts']
    .replace('apply(s, c),', "{ throw new Error('in an action'); },")
    .replace(
      "spec: 'specs/Register.tla',",
      "spec: 'specs/Register.tla', model: 'specs/MCRegister.cfg',",
    ),
  'test/running.ts': bindingWithActions(),
  'test/silent.ts': bindingWithActions({ Apply: '    Apply: () => new Promise(() => {}),' }),
  'test/outOfOrder.ts': bindingWithActions({
    Apply: `    Apply: (s: Subject, { c }: { c: string }) => {
      const next = apply(s.state, c);
      if (next === undefined) return false;
      // Reports success now, but performs the step only after the next one.
      setTimeout(() => step(s, apply(s.state, c)), 50);
      return true;
    },`,
  }),
};

/**
 * A fake Java that never exits. It keeps a command waiting for TLC, without the cost of running
 * TLC.
 */
const endlessJava = `#!/usr/bin/env node
if (process.argv.includes('-version')) console.error('openjdk version "25.0.1" 2025-10-21');
else setInterval(() => {}, 1_000_000);
`;

/** The file extension for each kind of argument. */
export const extensions = {
  spec: '.tla',
  cfg: '.cfg',
  code: '.ts',
  itf: '.itf.json',
  recording: '.ndjson',
  history: '.jsonl',
  result: '.json',
} as const;

export type FileKind = keyof typeof extensions;

export function badInputProject(noiseFileBytes: number = noiseBytes): ToyProject {
  const toy = new ToyProject({ ...files, 'specs/models.json': { models: [] } });
  mkdirSync(join(toy.root, 'bad'));
  toy.write({ 'endless/bin/java': endlessJava });
  chmodSync(join(toy.root, 'endless/bin/java'), 0o755);
  for (const extension of Object.values(extensions)) {
    mkdirSync(join(toy.root, `bad/folder${extension}`));
    toy.write({ [`bad/empty${extension}`]: '', [`-x${extension}`]: 'x' });
    writeNoise(join(toy.root, `bad/noise${extension}`), noiseFileBytes);
  }
  return toy;
}

/**
 * Writes deterministic pseudorandom bytes, which contain every byte value and no meaningful line.
 */
function writeNoise(path: string, bytes: number): void {
  const block = Buffer.alloc(1 << 20);
  let seed = 12_345;
  for (let index = 0; index < block.length; index += 1) {
    seed = (Math.imul(seed, 1_103_515_245) + 12_345) & 0x7fffffff;
    block[index] = seed >> 16;
  }
  const file = openSync(path, 'w');
  for (let written = 0; written < bytes; written += block.length) writeSync(file, block);
  closeSync(file);
}

/** Lists all files in the project, except its cache and temporary files. */
export function listProjectFiles({ root }: ToyProject): string[] {
  const below = (folder: string): string[] =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((path) =>
      join(folder, path),
    );
  return readdirSync(root, { withFileTypes: true })
    .filter(({ name }) => name !== 'cache' && name !== 'tmp')
    .flatMap((entry) => [entry.name, ...(entry.isDirectory() ? below(entry.name) : [])])
    .sort();
}

/** Lists the Java processes whose command line mentions the folder. */
export function jvmsOf(folder: string): string[] {
  const listed = execFileSync('ps', ['-eo', 'args'], { encoding: 'utf8' });
  return listed.split('\n').filter((line) => line.includes(folder) && line.includes('java'));
}

/** A valid trace of a different spec. */
export const foreignTrace = fileURLToPath(new URL('./traces/apalache.itf.json', import.meta.url));
