/**
 * The keys of clients as the control plane knows them, for endpoints that have no file of their own. What must
 * hold: no request waits for the control plane; while it is away, what it said last counts, for half a day and no
 * longer.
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
  /** Told once each time that they begin not to be answered. */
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

  /** They are asked for again and again by themselves, too. */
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
