/**
 * Advisory claims on long-running work that one endpoint should do and any endpoint may take over.
 * A claim only avoids duplicate work: correctness must not depend on mutual exclusion.
 */
import { severalText } from '../../item/change.ts';
import { ownId } from '../../services/metadata/placements.ts';
import { partitionPrefix } from '../../services/requests/keyLayout.ts';
import type { Context } from '../context.ts';

const renewMs = 2_000;
const silentMs = 10_000;

/**
 * Runs `work` unless another endpoint holds the claim. If `work` fails, the claim expires, so that
 * the work is retried.
 */
export async function claimed(
  { items, clock, nowMs }: Context,
  name: string,
  work: () => Promise<void>,
): Promise<void> {
  const key = partitionPrefix(ownId('claims'), name);
  const write = (value: string | null, only?: { readonly expected: string | null }) =>
    items.change(key, severalText({ ...only, value, also: [] }));
  const expected = await items.get(key, false);
  if (expected !== null && Math.abs(nowMs() - Number(expected)) < silentMs) return;
  if (!(await write(String(nowMs()), { expected })).isDone) return;
  const timer = clock.every(renewMs, () => void write(String(nowMs())).catch(() => undefined));
  await work().finally(() => timer.cancel());
  await write(null);
}
