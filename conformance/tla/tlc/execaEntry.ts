/** The bundle's entry for execa, which `loadExeca.ts` imports by its path. */
import { transferableAbortController } from 'node:util';
import { execa as plainExeca } from 'execa';

const NodeAbortController = transferableAbortController().constructor as typeof AbortController;

/**
 * Starts a program. A test environment such as jsdom replaces the global AbortController with one that
 * Node's own functions reject. execa would then throw after it has started the program, and lose it.
 */
export const execa = ((...args: Parameters<typeof plainExeca>): unknown => {
  const installed = globalThis.AbortController;
  globalThis.AbortController = NodeAbortController;
  try {
    return plainExeca(...args);
  } finally {
    globalThis.AbortController = installed;
  }
}) as typeof plainExeca;
