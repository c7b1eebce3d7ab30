/**
 * Warnings and health reports about a process's TLS certificate. Without a valid certificate, the
 * process cannot communicate with the rest of its region.
 */
import { wallMs } from '../../world/clock.ts';
import { everyLook } from '../../world/fileAgain.ts';
import type { Warn } from '../../world/fileAgain.ts';
import type { KeyRing } from '../../world/keys.ts';

const dayMs = 86_400_000;
/** How long before a certificate expires the warnings start. */
const soonMs = 30 * dayMs;

/** Time until the certificate expires, or undefined if the process has no certificate. */
export function certificateLeftMs(keys: Pick<KeyRing, 'endsMs'> | undefined): number | undefined {
  return keys && keys.endsMs - wallMs();
}

/** Returns a warning if the certificate has expired or expires soon. */
export function certificateEnds(leftMs: number | undefined): string | undefined {
  if (leftMs === undefined || leftMs > soonMs) return undefined;
  const days = Math.floor(leftMs / dayMs);
  const ends =
    leftMs <= 0 ? 'has expired' : days === 1 ? 'expires in a day' : `expires in ${days} days`;
  return `its certificate ${ends}: run triad keys again and distribute the files`;
}

/** Problems with the process's keys, as listed by /health. */
export function keysReasons(keys: KeyRing | undefined): readonly string[] {
  return [certificateEnds(certificateLeftMs(keys)), keys?.unusable].flatMap((why) => why ?? []);
}

/** The health report of a process whose only possible problems are with its keys. */
export function keysHealth(keys: KeyRing | undefined): {
  readonly healthy: boolean;
  readonly reasons: readonly string[];
} {
  const reasons = keysReasons(keys);
  return { healthy: reasons.length === 0, reasons };
}

/**
 * Logs each new problem with the keys for the lifetime of the process. An expiry warning counts
 * down in days, so it is repeated once a day.
 */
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
