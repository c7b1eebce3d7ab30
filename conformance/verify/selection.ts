/** Which checks `--only` and `--tier` select. */
import { UsageError } from '../sources/usageError.ts';
import type { PlanOptions } from './plan.ts';

export const longTier = 'long tier: npm run long, or --tier long';

export interface Selectable {
  readonly name: string;
  /** The spec directory. */
  readonly room: string;
  readonly row?: object & { readonly tier?: 'fast' | 'long' };
}

/**
 * Undefined if the check is selected. `--only` with a name reaches into the long tier unless a tier
 * was given; with a spec directory it never does.
 */
export function whyNotSelected(
  { name, room, row }: Selectable,
  { tier, only, isTierExplicit = false }: PlanOptions,
): string | undefined {
  if (only !== undefined && !`${room}/${name}`.includes(only))
    return `not chosen by --only ${only}`;
  const isNamed = only !== undefined && (only === name || !`${room}/`.includes(only));
  return tier === 'fast' && row?.tier === 'long' && (isTierExplicit || !isNamed)
    ? longTier
    : undefined;
}

/** A misspelt name would otherwise check nothing. */
export function requireSelection(checks: readonly Selectable[], options: PlanOptions): void {
  const reasons = checks.map((check) => whyNotSelected(check, options));
  if (options.only === undefined || reasons.includes(undefined)) return;
  if (reasons.includes(longTier))
    throw new UsageError(
      'only',
      `--only ${options.only} matches only checks of the long tier`,
      'Use --tier long.',
    );
  const directories = [...new Set(checks.map(({ room }) => room))].join(', ');
  throw new UsageError(
    'only',
    `--only ${options.only} matches no model, proof or spec directory`,
    `Use part of a name in models.json, or one of the directories: ${directories}.`,
  );
}
