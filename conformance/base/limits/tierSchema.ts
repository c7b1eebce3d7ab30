/** Reads the tiers in a config or a manifest, where `default` and `fast` are the same tier. */
import { z } from 'zod';
import { storedTier, tiers } from './tiers.ts';

export const writtenTier = z.enum(['first', 'default', 'fast', 'long']);

export const tierSchema = writtenTier.transform(storedTier).pipe(z.enum(tiers)).prefault('default');

/** Renames the key `default` of settings by tier. Anything else is left for the schema to judge. */
export function withStoredTierKeys<Settings>(
  settings: Settings,
  context: z.RefinementCtx,
): Settings {
  if (typeof settings !== 'object' || settings === null || !('default' in settings))
    return settings;
  if ('fast' in settings)
    context.addIssue('`fast` and `default` are the same tier; keep only one of them');
  const { default: fast, ...others } = settings;
  return { ...others, fast } as Settings;
}
