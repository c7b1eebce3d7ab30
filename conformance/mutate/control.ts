/**
 * The unchanged code on the unchanged model, before any mutant: one that dies on code that fails anyway,
 * or that fails for being a copy, proves nothing.
 */
import { join } from 'node:path';
import { loadAnyBinding } from '../binding/loadBinding.ts';
import type { StateGraph } from '../graph/graph.ts';
import type { BoundModel } from '../model/bindingFiles.ts';
import { closing } from '../replay/running/closing.ts';
import { codeRoot, stageCode } from '../sources/stageCode.ts';
import { UsageError } from '../sources/usageError.ts';
import { firstFailure, type OnCode } from './firstFailure.ts';
import { firstLine } from './verdict.ts';

/** What the replay of the real code took. */
export interface Control {
  readonly pairs: number;
  readonly ms: number;
}

interface Given {
  readonly bound: BoundModel;
  readonly graph: StateGraph;
  readonly code: OnCode;
  readonly temporary: string;
}

export async function assertConforms({ bound, graph, code }: Given): Promise<Control> {
  const begun = performance.now();
  const { failure, pairs } = await firstFailure(graph, code);
  if (failure === undefined) return { pairs, ms: performance.now() - begun };
  throw new UsageError(
    'not-conforming',
    `the code does not conform to ${bound.files.name}: ${failure}`,
    'Run bisim replay first: mutants are judged against code that conforms.',
  );
}

/** Of a copy that is staged as those of mutants are. */
export async function assertCopyConforms({ bound, graph, code, temporary }: Given): Promise<void> {
  const { closure, files } = bound;
  const root = codeRoot(files.root, closure.files);
  const staged = stageCode({ root, closure, replaced: new Map(), temporary });
  let failure: string | undefined;
  try {
    const binding = await loadAnyBinding(staged.entry, join(temporary, 'transpiled'));
    ({ failure } = await closing(binding, () => firstFailure(graph, { ...code, binding })));
  } catch (error) {
    if (code.signal.aborted) throw error;
    failure = error instanceof Error ? error.message : String(error);
  } finally {
    staged.dispose();
  }
  if (failure !== undefined) throw copyFails(failure);
}

export function copyFails(failure: string): UsageError {
  return new UsageError(
    'not-conforming',
    `a copy of the code fails without any mutant: ${firstLine(failure)}`,
    'Mutants run in a copy of what the binding imports: import the files that the code reads.',
  );
}
