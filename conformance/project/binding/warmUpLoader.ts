/**
 * Loads what a thread needs to load a binding, and lets V8 compile it, while nobody waits. It reads
 * no file of the project, and runs none of its code.
 */
import { preferBundle } from '../../base/installation/bundle.ts';
import { compile } from '../../base/userCode/compiler/compile.ts';
import { findImports } from '../../base/userCode/compiler/findImports.ts';

/** V8 compiles a function to machine code only after several calls. */
const compilerRounds = 8;
const sampleSource = `import { limit, type Item } from './items.ts';
export interface Queue { readonly items: readonly Item[]; readonly owner?: string }
export const empty: Queue = { items: [] };
export function push(queue: Queue, item: Item): Queue | undefined {
  if (queue.items.length >= limit || queue.items.includes(item)) return undefined;
  const [first, ...rest] = queue.items;
  return { ...queue, items: first === undefined ? [item] : [first, ...rest, item] };
}
export class Store<T> {
  #values = new Map<string, T>();
  async read(key: string): Promise<T> {
    for (const [name, value] of this.#values) if (name === key) return await value;
    throw new Error(\`\${key ?? 'it'} is missing\`);
  }
}`;

export async function warmUpLoader(): Promise<void> {
  const { createJiti } = await import('jiti');
  createJiti(import.meta.url, { fsCache: false }).esmResolve('jiti');
  await import(preferBundle(new URL('../../index.js', import.meta.url)).href);
}

export async function warmUpCompiler(): Promise<void> {
  const { sourceBlocks } = await import('../../base/codeCoverage/sourceBlocks.ts');
  const semantics = { useDefineForClassFields: true };
  const path = 'sample.ts';
  for (let round = 0; round < compilerRounds; round += 1) {
    findImports(path, sampleSource);
    compile({ path, source: sampleSource, isAsync: true, semantics, exportsDeclarations: false });
    sourceBlocks(sampleSource, '.ts');
  }
}
