/**
 * Long work that one endpoint should do, and any may take over. What must hold: nothing depends on there being
 * only one; the claim only spares the others the work.
 */
import { severalText } from '../../item/change.ts';
import { ownId } from '../../services/metadata/placements.ts';
import { partitionPrefix } from '../../services/requests/keyLayout.ts';
import type { Context } from '../context.ts';

const renewMs = 2_000;
const silentMs = 10_000;

/** Does nothing where another one is at it. The claim of work that fails runs out, and so it is tried again. */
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
