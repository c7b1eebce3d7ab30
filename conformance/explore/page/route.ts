/** A path by its step keys, which outlive node ids, and its form in the URL's fragment. */
import type { StepKey } from '../api.ts';

export interface Route {
  /** Where the path begins. A scenario may hold steps that the spec cannot take. */
  readonly scenario?: number | undefined;
  /** How many of the scenario's steps come before `keys`. All, if undefined. */
  readonly from?: number | undefined;
  readonly keys: readonly StepKey[];
}

export function fragmentOf({ scenario, from, keys }: Route, current: number): string {
  const fields = new URLSearchParams();
  if (scenario !== undefined) fields.set('scenario', String(scenario));
  if (from !== undefined) fields.set('from', String(from));
  if (keys.length > 0) fields.set('path', keys.join('.'));
  fields.set('at', String(current + 1));
  return `#${fields}`;
}

export function parseFragment(fragment: string): { route: Route; current: number } | undefined {
  const fields = new URLSearchParams(fragment.slice(1));
  if (!['scenario', 'path', 'at'].some((name) => fields.has(name))) return undefined;
  const count = (name: string): number | undefined =>
    /^\d{1,9}$/.test(fields.get(name) ?? '') ? Number(fields.get(name)) : undefined;
  const keys = fields.get('path')?.split('.').filter(Boolean) ?? [];
  return {
    route: { scenario: count('scenario'), from: count('from'), keys },
    current: (count('at') ?? Infinity) - 1,
  };
}
