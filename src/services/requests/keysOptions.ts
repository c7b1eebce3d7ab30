/** Client authentication for regions that use mTLS. */
import { KeyFile, readKeys } from '../../platform/keys.ts';
import type { KeyRing } from '../../platform/keys.ts';

export interface KeysOptions {
  /** Path to the `client.pem` that `triad keys` creates. It is reloaded when it changes. */
  readonly keysFile?: string;
  /**
   * The contents of `client.pem`, instead of `keysFile`. It is never reloaded, so the client is
   * rejected once the certificate expires or the certificate authority is rotated.
   */
  readonly keys?: string;
}

export function loadKeyRing({ keys, keysFile }: KeysOptions): KeyRing | undefined {
  if (keysFile === undefined) return keys === undefined ? undefined : readKeys(keys);
  if (keys !== undefined) throw new TypeError('pass either keys or keysFile, not both');
  return new KeyFile(keysFile);
}
