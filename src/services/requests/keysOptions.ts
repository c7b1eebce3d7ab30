/** By what a client proves who it is, to a region that has keys. */
import { KeyFile, readKeys } from '../../world/keys.ts';
import type { KeyRing } from '../../world/keys.ts';

export interface KeysOptions {
  /** The path of `client.pem`, which `triad keys` makes. It is read again when it was replaced. */
  readonly keysFile?: string;
  /** Its text instead: such a client is refused once that has ended, or the authority has changed. */
  readonly keys?: string;
}

export function keysOf({ keys, keysFile }: KeysOptions): KeyRing | undefined {
  if (keysFile === undefined) return keys === undefined ? undefined : readKeys(keys);
  if (keys !== undefined) throw new TypeError('pass either keys or keysFile, not both');
  return new KeyFile(keysFile);
}
