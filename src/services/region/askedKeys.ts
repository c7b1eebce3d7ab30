/**
 * A cache of client access keys fetched from the control plane, for endpoints that have no
 * credentials file of their own.
 *
 * Invariants: No request waits for the control plane. While the control plane is unavailable, the
 * last fetched keys remain valid for at most 12 hours.
 */
import { ageFromNow } from '../../world/age.ts';
import type { BothClocks } from '../../world/age.ts';
import type { Timer } from '../../world/clock.ts';
import { clientKeysOf } from './clientKeys.ts';
import type { ClientKey, ClientKeys, Rights } from './clientKeys.ts';

const askMs = 5_000;
export const trustedMs = 12 * 3_600_000;

interface AskedKeysOptions extends BothClocks {
  readonly ask: () => Promise<readonly ClientKey[]>;
  /** Called on the first failure of each series of failed fetches. */
  readonly failed: (error: unknown) => void;
}

export class AskedKeys implements ClientKeys {
  readonly #o: AskedKeysOptions;
  readonly #timer: Timer;
  readonly #keys = clientKeysOf(() => this.#known);
  #known: readonly ClientKey[] = [];
  #ageMs = (): number => Infinity;
  #isFailing = false;

  constructor(o: AskedKeysOptions) {
    this.#o = o;
    this.#timer = o.clock.every(askMs, () => {
      this.ask().catch(o.failed);
    });
  }

  /** Fetches the keys now. A timer also calls this periodically. */
  async ask(): Promise<void> {
    const ageMs = ageFromNow(this.#o);
    try {
      this.#known = await this.#o.ask();
      this.#ageMs = ageMs;
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) this.#o.failed(error);
      this.#isFailing = true;
    }
  }

  get isBlind(): boolean {
    return this.#ageMs() > trustedMs;
  }

  get(keyId: string): string | undefined {
    return this.#keys.get(keyId);
  }

  rightsOf(keyId: string): Rights | undefined {
    return this.#keys.rightsOf(keyId);
  }

  close(): void {
    this.#timer.cancel();
  }
}
