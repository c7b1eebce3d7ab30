/** Which parts of the user's code ran. This is plain data, which can cross threads and be cached. */
import { relative, resolve, sep } from 'node:path';
import { cached } from '../collections/cached.ts';

/** The body of a function, or a branch in one, at its place in the source. */
export interface CodeBlock {
  readonly file: string;
  /** Unique in its file. */
  readonly id: string;
  /** The id of the block that leads to this branch. A function has none. */
  readonly parent?: string | undefined;
  readonly line: number;
  readonly endLine: number;
  /** A function's name, or the first line of a branch. */
  readonly text: string;
  readonly ran: boolean;
  /** Set if the branch only refuses, or only throws a built-in error, which may be a refusal too. */
  readonly exit?: 'refusal' | 'error' | undefined;
  /** Why it need not run. */
  readonly excuse?: string | undefined;
}

export interface CodeCoverage {
  readonly blocks: readonly CodeBlock[];
  /** The loaded sources. `glue` belongs to a binding, and `built` ran through a source map. */
  readonly files: Readonly<Record<string, 'source' | 'built' | 'glue'>>;
  /** Without a file, the reason applies to all code of a check. */
  readonly unmeasured: readonly { readonly file?: string | undefined; readonly reason: string }[];
}

export function notMeasured(reason: string, file?: string): CodeCoverage {
  return { blocks: [], files: file ? { [file]: 'built' } : {}, unmeasured: [{ file, reason }] };
}

export const inOtherProcess: CodeCoverage = notMeasured('the code runs behind an adapter');
export const inCallersThread: CodeCoverage = notMeasured("the code ran in the caller's thread");

/** The key of a cached result covers neither the sources of a build, nor other coverage tools. */
export const isCacheableCoverage = (code: CodeCoverage | undefined): boolean =>
  !code || (code.unmeasured.length === 0 && !Object.values(code.files).includes('built'));

export function mergeCodeCoverage(
  given: readonly (CodeCoverage | undefined)[],
): CodeCoverage | undefined {
  const parts = given.filter((part) => part !== undefined);
  if (parts.length === 0) return undefined;
  const blocks = new Map<string, CodeBlock>();
  for (const block of parts.flatMap((part) => part.blocks))
    if (!blocks.get(block.file + block.id)?.ran) blocks.set(block.file + block.id, block);
  const unmeasured = parts.flatMap((part) => part.unmeasured);
  return {
    blocks: [...blocks.values()].sort((a, b) => a.file.localeCompare(b.file) || a.line - b.line),
    files: Object.fromEntries(parts.flatMap(({ files }) => Object.entries(files))),
    unmeasured: [...new Map(unmeasured.map((each) => [each.file ?? each.reason, each])).values()],
  };
}

/** Makes paths that are relative to `from` relative to `to`. */
export function relocate(code: CodeCoverage, from: string, to: string): CodeCoverage {
  const move = cached((file: string) => relative(to, resolve(from, file)).replaceAll(sep, '/'));
  return {
    blocks: code.blocks.map((block) => ({ ...block, file: move(block.file) })),
    files: Object.fromEntries(Object.entries(code.files).map(([file, kind]) => [move(file), kind])),
    unmeasured: code.unmeasured.map(({ file, reason }) => ({ file: file && move(file), reason })),
  };
}

/** The outermost branches that never ran in functions that did, whether excused or not. */
export function unrunBranches({ blocks }: CodeCoverage): CodeBlock[] {
  const entered = new Set(blocks.filter(({ ran }) => ran).map(({ file, id }) => file + id));
  return blocks.filter(({ ran, file, parent }) => !ran && parent && entered.has(file + parent));
}

/** A built-in error is an assertion if its file was seen to refuse, but never with such an error. */
export function excuseAssertions(blocks: readonly CodeBlock[]): CodeBlock[] {
  const seen = new Set(blocks.filter(({ ran }) => ran).map(({ file, exit }) => `${file} ${exit}`));
  const isAssertion = ({ file, exit }: CodeBlock): boolean =>
    exit === 'error' && seen.has(`${file} refusal`) && !seen.has(`${file} error`);
  const excuse = 'throws a built-in error, in a file that refuses in other ways';
  return blocks.map((each) => (!each.excuse && isAssertion(each) ? { ...each, excuse } : each));
}
