/**
 * Loads what a thread needs to load a binding, and lets V8 compile it, while nobody waits. It reads
 * no file of the project, and runs none of its code.
 */
import { preferBundle } from '../../base/installation/bundle.ts';
import { compile } from '../../base/userCode/compiler/compile.ts';

export const sampleSource = `import { limit, type Item } from './items.ts';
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
  await import('jiti');
  await import(preferBundle(new URL('../../index.js', import.meta.url)).href);
}

export function warmUpCompiler(): void {
  const semantics = { useDefineForClassFields: true };
  const source = sampleSource;
  compile({ path: 'sample.ts', source, isAsync: true, semantics, exportsDeclarations: false });
}
