/**
 * The overlaps that a binding may not intend, and has not declared. They are raced like all others.
 * If one fails, the code may still be correct, so the user is asked for the declaration.
 */
import { gap, type Gap } from '../../../base/verdict/findings.ts';

export type Doubt =
  /** The calls compete for their first argument, which may name one caller. */
  | { readonly kind: 'caller'; readonly parameters: readonly string[] }
  /** The calls compete, and a check in the binding may have let both pass. */
  | { readonly kind: 'guard'; readonly action: string }
  /** The calls have the same choice, which the binding may use only once. */
  | { readonly kind: 'choice' }
  /** An action sleeps in the binding, and may stand for the passing of time. */
  | { readonly kind: 'wait'; readonly action: string }
  /** The code opens real sockets, over which a call may return long before its effect. */
  | { readonly kind: 'socket' };

/** The declaration that rules out such an overlap. */
export function exclusionAdvice(doubt: Doubt): string {
  switch (doubt.kind) {
    case 'caller': {
      const names = doubt.parameters.map((name) => `'${name}'`).join(', ');
      return `If each \`${doubt.parameters[0]!}\` makes one call at a time, set \`overlap: { caller: [${names}] }\` in the binding.`;
    }
    case 'guard':
      return `If these calls never overlap, or a check in the binding has raced, set \`overlap: { except: ['${doubt.action}'] }\` in the binding.`;
    case 'choice':
      return 'If no two calls ever get the same value from `choices`, let the action remove it from them before its first await.';
    case 'wait':
      return `If ${doubt.action} only passes time, set \`overlap: { waits: ['${doubt.action}'] }\` in the binding.`;
    case 'socket':
      return 'If the code is never called concurrently, set `overlap: false` in the binding.';
  }
}

const inclusions: Readonly<Record<Doubt['kind'], string>> = {
  caller: 'overlap: { caller: [] }',
  guard: 'overlap: { caller: [] }',
  choice: 'overlap: { caller: [] }',
  wait: 'overlap: { waits: [] }',
  socket: 'overlap: true',
};

/** `summary` describes the failure of a schedule with such an overlap. */
export function undeclaredOverlapGap(doubt: Doubt, summary: string): Gap {
  const next = `${exclusionAdvice(doubt)} Otherwise, set \`${inclusions[doubt.kind]}\` to see this as a failure with its schedule.`;
  return gap('undeclared-overlap', summary, { next });
}
