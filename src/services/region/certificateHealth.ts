/**
 * Warnings and health reports about a process's TLS certificate. Without a valid certificate, the
 * process cannot communicate with the rest of its region.
 */
import { wallMs } from '../../platform/clock.ts';
import { everyFilePoll } from '../../platform/reloadingFile.ts';
import type { Warn } from '../../platform/reloadingFile.ts';
import type { KeyRing } from '../../platform/keys.ts';

const dayMs = 86_400_000;
/** How long before a certificate expires the warnings start. */
const expiryWarningMs = 30 * dayMs;

/** Time until the certificate expires, or undefined if the process has no certificate. */
export function certificateLeftMs(
  keys: Pick<KeyRing, 'expiresMs'> | undefined,
): number | undefined {
  return keys && keys.expiresMs - wallMs();
}

/** Returns a warning if the certificate has expired or expires soon. */
export function certificateExpiryWarning(leftMs: number | undefined): string | undefined {
  if (leftMs === undefined || leftMs > expiryWarningMs) return undefined;
  const days = Math.floor(leftMs / dayMs);
  const expiry =
    leftMs <= 0 ? 'has expired' : days === 1 ? 'expires in a day' : `expires in ${days} days`;
  return `its certificate ${expiry}: run triad keys again and distribute the files`;
}

/** Problems with the process's keys, as listed by /health. */
export function keyProblems(keys: KeyRing | undefined): readonly string[] {
  return [certificateExpiryWarning(certificateLeftMs(keys)), keys?.unusable].flatMap(
    (reason) => reason ?? [],
  );
}

/** The health report of a process whose only possible problems are with its keys. */
export function keysHealth(keys: KeyRing | undefined): {
  readonly healthy: boolean;
  readonly reasons: readonly string[];
} {
  const reasons = keyProblems(keys);
  return { healthy: reasons.length === 0, reasons };
}

/**
 * Logs each new problem with the keys for the lifetime of the process. An expiry warning counts
 * down in days, so it is repeated once a day.
 */
export function warnAboutKeyProblems(keys: KeyRing, warn: Warn): void {
  let reported: readonly string[] = [];
  const check = (): void => {
    const reasons = keyProblems(keys);
    for (const reason of reasons) if (!reported.includes(reason)) warn(reason);
    reported = reasons;
  };
  check();
  everyFilePoll(check);
}
