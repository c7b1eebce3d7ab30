// Lets another thread start its own copy of a program.

import type { MemoizedCode } from '../memo/searchMemo.ts';
import { fromBytes, startProgram, type Program } from '../program.ts';
import { FirstSeenOrder, type OrderRules } from '../value/tlcOrder.ts';

export interface PortableProgram {
  /** The serialized `CompiledSpec`. */
  readonly compiledSpec: Uint8Array;
  /** The serialized `MemoizedCode`, if the program has any. */
  readonly memoizedCode: Uint8Array | undefined;
  readonly rules: OrderRules;
}

/** Keyed by identity, because a copy of a program may have replaced some of its functions. */
const portableForms = new WeakMap<Program, () => PortableProgram>();

export function withPortableForm(program: Program, portable: () => PortableProgram): Program {
  portableForms.set(program, portable);
  return program;
}

/** Returns undefined if the program depends on more than its compiled spec. */
export const portableFormOf = (program: Program): (() => PortableProgram) | undefined =>
  portableForms.get(program);

/** The copy cannot locate errors: the thread that has the original repeats a failed evaluation. */
export function startPortable({ compiledSpec, memoizedCode, rules }: PortableProgram): Program {
  const program: Program = startProgram(fromBytes(compiledSpec), {
    order: new FirstSeenOrder(rules),
    trackingVariant: () => program,
    memoizedCode: () => memoizedCode && fromBytes<MemoizedCode>(memoizedCode),
  });
  return program;
}
