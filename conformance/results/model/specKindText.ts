import type { CheckedAs } from '../../base/verdict/specKinds.ts';

/** Says what a spec was checked as, and how to replace a guess. */
export function specKindText({ kind, isDeclared }: CheckedAs): string {
  const checked = `checked as a ${kind === 'trace' ? 'trace spec' : 'design'}`;
  if (isDeclared) return `${checked}, as declared`;
  return `${checked}, which is a guess: declare trace or design with --spec-kind, or with "specKind" in models.json`;
}
