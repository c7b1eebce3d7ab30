/**
 * Logs the changes that operators look for: the state of a node's disk and log, and which groups it
 * leads.
 *
 * Invariant: each change is logged once, and lists only a few of possibly thousands of groups.
 */
import type { Logger } from 'pino';
import type { LogMode } from '../../../storage/log/log.ts';
import type { Clock, Timer } from '../../../world/clock.ts';
import type { LogFindings } from '../disk/logScrubbing.ts';

/** The parts of a node that are polled. */
export interface Noticed {
  readonly mode: LogMode;
  readonly slow: boolean;
  readonly lowOnSpace?: boolean;
  readonly damagedGroups: readonly number[];
  readonly logFindings: Pick<LogFindings, 'rotten' | 'found'> | undefined;
  readonly replicas: ReadonlyMap<number, { readonly lasting: { readonly phase: string } }>;
}

const lookMs = 1_000;
const namedMax = 20;

export class Notices {
  readonly #node: Noticed;
  readonly #logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  readonly #timer: Timer;
  #mode: LogMode = 'up';
  #slow = false;
  #isLow = false;
  /**
   * The number of damaged log files reported so far, and whether any of them still existed at the
   * last poll.
   */
  #found = 0;
  #isRotten = false;
  #led: ReadonlySet<number> = new Set();
  /** How many times this node has become a leader since startup. */
  #elected = 0;

  constructor(node: Noticed, clock: Clock, logger: Pick<Logger, 'info' | 'warn' | 'error'>) {
    this.#node = node;
    this.#logger = logger;
    this.#timer = clock.every(lookMs, () => this.look());
    this.look();
  }

  get elected(): number {
    return this.#elected;
  }

  look(): void {
    this.#lookAtLog();
    this.#lookAtFiles();
    this.#lookAtPace();
    this.#lookAtSpace();
    this.#lookAtLeaders();
  }

  #lookAtLog(): void {
    const { mode, damagedGroups } = this.#node;
    if (mode === this.#mode) return;
    this.#mode = mode;
    const groups = damagedGroups.slice(0, namedMax);
    if (mode === 'readOnly') this.#logger.error('the disk is full: this node rejects writes');
    if (mode === 'quarantined') {
      const why = 'log records are damaged: rebuilding these groups from other nodes';
      this.#logger.error({ groups, all: damagedGroups.length }, why);
    }
    if (mode === 'up') this.#logger.info('the log has been repaired');
  }

  #lookAtFiles(): void {
    const { rotten = [], found = 0 } = this.#node.logFindings ?? {};
    if (found > this.#found) {
      const why = 'log files are damaged on disk: check the disk';
      this.#logger.error({ files: rotten.slice(0, namedMax), found }, why);
      this.#found = found;
      this.#isRotten = true;
    }
    if (!this.#isRotten || rotten.length > 0) return;
    this.#isRotten = false;
    this.#logger.info('the damaged log files were removed without data loss');
  }

  #lookAtPace(): void {
    const { slow } = this.#node;
    if (slow === this.#slow) return;
    this.#slow = slow;
    if (slow) this.#logger.warn('the disk is slow: leadership moves to other nodes');
    else this.#logger.info('disk speed is back to normal');
  }

  #lookAtSpace(): void {
    const { lowOnSpace = false } = this.#node;
    if (lowOnSpace === this.#isLow) return;
    this.#isLow = lowOnSpace;
    if (lowOnSpace) this.#logger.error('the disk is almost full: only its reserve is left');
    else this.#logger.info('the disk has free space again');
  }

  #lookAtLeaders(): void {
    const led = new Set<number>();
    for (const [group, { lasting }] of this.#node.replicas) {
      if (lasting.phase === 'leader') led.add(group);
    }
    const gained = [...led].filter((group) => !this.#led.has(group));
    const lost = [...this.#led].filter((group) => !led.has(group));
    this.#led = led;
    this.#elected += gained.length;
    if (gained.length + lost.length === 0) return;
    const named = { gained: gained.slice(0, namedMax), lost: lost.slice(0, namedMax) };
    this.#logger.info({ leads: led.size, ...named }, 'leadership changed');
  }

  close(): void {
    this.#timer.cancel();
  }
}
