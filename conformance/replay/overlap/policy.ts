/**
 * Which calls may overlap. Most bindings are written for one call at a time, so the defaults avoid
 * the overlaps that would expose a race in the binding rather than in the code.
 */
import { type AsyncHook, createHook } from 'node:async_hooks';
import { BindingError } from '../../binding/binding.ts';
import type { Nodes } from '../compare.ts';
import type { RunningDriver } from '../running/runningDriver.ts';
import { isContested, leavesTheBound, modelOrders } from './orders.ts';

/** Two sleeps that overlap last only as long as one. */
const timeWord = /^(tick|wait|sleep|time|elaps|expir|advanc|clock|delay)/;
/** These replace the instance that the other call is using. */
const lifecycleWord = /^(crash|kill|stop|shut|close|re(start|boot|open|load|set|cover|connect))/;

const words = (name: string): string[] =>
  name.split(/_|(?=[A-Z][a-z])/).map((word) => word.toLowerCase());

export const passesTime = (action: string): boolean => words(action).some((w) => timeWord.test(w));

export class Policy<S> {
  /** Every result is the code's own verdict, and a caller may overlap with itself. */
  readonly strict: boolean;
  /** The actions that are excluded only because of their names. */
  readonly guessed: readonly string[];
  private readonly excluded: ReadonlySet<string>;

  constructor(private readonly driver: RunningDriver<S>) {
    const { overlap, deterministic = false, ignored = [], name } = driver.binding;
    const { strict = false, except } = typeof overlap === 'object' ? overlap : {};
    const actions = Object.keys(driver.options.parameterNames);
    const unknown = except?.find((action) => !actions.includes(action));
    if (unknown !== undefined) {
      throw new BindingError(
        'unknown-action',
        `overlap.except of binding ${name} names ${unknown}, which is not an action of the spec`,
        `the actions are ${actions.join(', ')}`,
      );
    }
    const isEnvironment = (action: string): boolean =>
      words(action).some((word) => lifecycleWord.test(word)) ||
      (deterministic === false && passesTime(action));
    this.strict = strict;
    this.guessed =
      except === undefined
        ? actions.filter((action) => isEnvironment(action) && !ignored.includes(action))
        : [];
    this.excluded = new Set([...ignored, ...(except ?? this.guessed)]);
  }

  admits(label: number): boolean {
    return !this.excluded.has(this.driver.graph.labels[label]!.action);
  }

  /** Whether the labels may be begun together where the model is in one of `nodes`. */
  allows(nodes: Nodes, labels: readonly number[]): boolean {
    const { driver } = this;
    const orders = modelOrders(driver, nodes, labels);
    if (leavesTheBound(driver, orders)) return false;
    const timed = labels.filter((label) => passesTime(driver.graph.labels[label]!.action));
    if (timed.length > 1 && !this.strict) return false;
    if (!labels.some((_, call) => isContested(orders, call))) return true;
    // Without offers, the code is never asked for a step that may be disabled.
    if (!driver.offers) return false;
    // A binding often checks on the caller's behalf that a call is legal, and then awaits it.
    const callers = labels
      .filter((label) => driver.call(label).choices === undefined)
      .map((label) => this.callerOf(label));
    return this.strict || new Set(callers).size === callers.length;
  }

  /** By convention, the first argument. Actions without arguments share one caller. */
  callerOf(label: number): number {
    const { labels, values } = this.driver.graph;
    const [first] = labels[label]!.args;
    return first === undefined ? -1 : values.intern(first);
  }
}

const socketResource = /^(TCP|UDP|HTTPCLIENT|HTTP2)/;

/** Detects sockets, over which a failure may not repeat. */
export class SocketWatch {
  seen = false;
  private readonly hook: AsyncHook = createHook({
    init: (_id, type) => {
      this.seen ||= socketResource.test(type);
    },
  });

  start(): void {
    this.hook.enable();
  }

  stop(): void {
    this.hook.disable();
  }
}
