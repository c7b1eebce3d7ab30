/** What is to be done about the keys of a process: without a good certificate it speaks to nobody any more. */
import { wallMs } from '../../world/clock.ts';
import { everyLook } from '../../world/fileAgain.ts';
import type { Warn } from '../../world/fileAgain.ts';
import type { KeyRing } from '../../world/keys.ts';

const dayMs = 86_400_000;
/** So long before its end operators are told. */
const soonMs = 30 * dayMs;

/** Undefined: it has none. */
export function certificateLeftMs(keys: Pick<KeyRing, 'endsMs'> | undefined): number | undefined {
  return keys && keys.endsMs - wallMs();
}

/** What to do about a certificate that ends soon; undefined: nothing yet. */
export function certificateEnds(leftMs: number | undefined): string | undefined {
  if (leftMs === undefined || leftMs > soonMs) return undefined;
  const days = Math.floor(leftMs / dayMs);
  const ends =
    leftMs <= 0 ? 'has expired' : days === 1 ? 'expires in a day' : `expires in ${days} days`;
  return `its certificate ${ends}: run triad keys again and distribute the files`;
}

/** As /health tells them. */
export function keysReasons(keys: KeyRing | undefined): readonly string[] {
  return [certificateEnds(certificateLeftMs(keys)), keys?.unusable].flatMap((why) => why ?? []);
}

/** Of a process that has nothing else to complain of. */
export function keysHealth(keys: KeyRing | undefined): {
  readonly healthy: boolean;
  readonly reasons: readonly string[];
} {
  const reasons = keysReasons(keys);
  return { healthy: reasons.length === 0, reasons };
}

/** Tells each reason as it comes up, for as long as the process lives: an end once a day. */
export function warnOfKeys(keys: KeyRing, warn: Warn): void {
  let told: readonly string[] = [];
  const look = (): void => {
    const reasons = keysReasons(keys);
    for (const why of reasons) if (!told.includes(why)) warn(why);
    told = reasons;
  };
  look();
  everyLook(look);
}
