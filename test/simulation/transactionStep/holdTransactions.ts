/**
 * Checks the transactions of one simulated region against specs/transaction/Transaction.tla, step
 * by step as their entries are chosen.
 *
 * Invariant: the checker only observes, so a seed runs identically with and without it.
 */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { createOracle, StepRefused, type StepOracle } from 'bisim';
import { root } from '../../../src/recorded/memberStep/binding.ts';
import { stepsTaken } from '../../../src/services/node/serving/stepsOrder.ts';
import type { StepTaken } from '../../../src/services/node/serving/stepsOrder.ts';
import { Items } from '../../../src/services/replica/items.ts';
import { ItemsDamaged } from '../../../src/storage/items/itemCodec.ts';
import { guardOf } from '../../../src/storage/placement.ts';
import type { HeldSteps } from '../heldSteps.ts';
import { ChosenItems } from './chosenItems.ts';
import { ChosenSteps } from './chosenSteps.ts';
import type { Counted } from './chosenSteps.ts';
import { ofItem, ofLedger, ofSplit, ofWrite } from './claims.ts';
import { heard, unknown } from './progress.ts';
import type { Progress } from './progress.ts';
import { statesOf } from './states.ts';
import type { Judged, View } from './states.ts';

const binding = {
  spec: join(root, 'test/simulation/transactionStep/TransactionStep.tla'),
  model: join(root, 'test/simulation/transactionStep/TransactionStep.cfg'),
  libraries: [join(root, 'specs/transaction')],
  view: (state: View) => state,
};

/** How many characters of a rejected step are printed. Items can be long. */
const toldMax = 1_000;

class Transactions {
  readonly counts = { spec: 'Transaction', judged: 0, skipped: 0 };
  /** The spec actions that at least one step has matched. */
  readonly actions = new Set<string>();
  wrong: string | undefined;
  readonly #oracle: StepOracle<View>;
  readonly #chosen = new ChosenItems();
  readonly #groups = new Map<number, ChosenSteps>();
  /** The progress of each transaction, by its timestamp. */
  readonly #txs = new Map<string, Progress>();
  /**
   * Maps the key of every item that a step has touched, and the key of its guard, to the item's
   * key.
   */
  readonly #items = new Map<string, string>();
  /** The step being checked, with its real keys and values, for the failure message. */
  #last: unknown;

  constructor(oracle: StepOracle<View>) {
    this.#oracle = oracle;
  }

  /**
   * Runs `action` on the group's steps. Errors are recorded, never thrown into the code under test.
   */
  tell(group: number, what: (steps: ChosenSteps) => void): void {
    if (this.wrong !== undefined) return;
    const steps =
      this.#groups.get(group) ??
      new ChosenSteps(group, this.#chosen.baseOf(group), (counted) => this.#count(counted));
    this.#groups.set(group, steps);
    try {
      what(steps);
    } catch (error) {
      const why =
        error instanceof StepRefused
          ? `${error.message}\nThe step was ${JSON.stringify(this.#last).slice(0, toldMax)}`
          : String((error as Error).stack);
      this.wrong = `group ${group} takes a step that Transaction does not allow: ${why}`;
    }
  }

  /**
   * Called before a replica applies slots. Before its first slot, a child must have exactly the
   * items that the split gave it.
   */
  meet(items: Items): void {
    const { group, applied } = items;
    if (applied !== this.#chosen.baseOf(group)) return;
    const lookups = { inParent: this.#chosen.lookup(group), inChild: (key: string) => items.get(key) };
    try {
      for (const key of new Set(this.#items.values())) {
        this.#last = key;
        if (this.#chosen.isBornWith(group, key)) this.#judge(ofSplit(key, lookups));
      }
    } catch (error) {
      // The disk was damaged on purpose, which the replica detects itself.
      if (!(error instanceof ItemsDamaged)) throw error;
    }
  }

  #count(counted: Counted): void {
    this.#last = counted.taken ?? counted.writes;
    const own = this.#claimOf(counted);
    const key = own?.claim.key;
    if (own !== undefined) this.#judge(own);
    if (key !== undefined) this.#items.set(key, key).set(guardOf(key), key);
    const others = new Set(counted.writes.flatMap((each) => this.#items.get(each.key) ?? []));
    for (const other of others)
      if (other !== key) this.#judge(ofWrite(other, { ...counted, chosen: this.#chosen }));
    this.#chosen.write(counted);
  }

  /** Returns undefined for a step that the spec sees only through its writes. */
  #claimOf({ group, writes, taken }: Counted): Judged | undefined {
    if (taken === undefined) return undefined;
    const { step, answer } = taken;
    const stamp = 'stamp' in step ? step.stamp : '';
    const before = this.#txs.get(stamp) ?? unknown;
    const after = heard(before, step, answer);
    this.#txs.set(stamp, after);
    const around = { group, writes, chosen: this.#chosen, progress: [before, after] } as const;
    switch (step.is) {
      case 'prepare':
      case 'release':
      case 'read':
      case 'confirm':
        return ofItem(step, answer, around);
      default:
        return 'key' in step || step.is === 'mark' ? undefined : ofLedger(step, around);
    }
  }

  #judge(judged: Judged): void {
    const [before, after] = statesOf(judged);
    // Every spec allows a step that changes nothing.
    if (isDeepStrictEqual(before, after)) return;
    this.actions.add(this.#oracle.step(before, after).action);
    this.counts.judged += 1;
  }
}

export interface HeldTransactions extends HeldSteps {
  readonly actions: ReadonlySet<string>;
}

let oracle: Promise<StepOracle<View>> | undefined;

export async function holdTransactions(): Promise<HeldTransactions> {
  const held = new Transactions(await (oracle ??= createOracle(binding, { from: root })));
  const taken = (message: unknown): void => {
    const step = message as StepTaken;
    held.tell(step.replica.group, (steps) => steps.take(step));
  };
  const { apply } = Items.prototype;
  stepsTaken.subscribe(taken);
  Items.prototype.apply = function (this: Items, first, commands) {
    held.tell(this.group, (steps) => {
      held.meet(this);
      commands.forEach((each, i) => steps.choose(first + i, each));
    });
    apply.call(this, first, commands);
  };
  return {
    counts: [held.counts],
    actions: held.actions,
    get wrong() {
      return held.wrong;
    },
    end: () => {
      stepsTaken.unsubscribe(taken);
      Items.prototype.apply = apply;
    },
  };
}
