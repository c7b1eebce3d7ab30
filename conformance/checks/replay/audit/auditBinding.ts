/**
 * Replay compares the binding with the model. This audit looks for evidence that it was the code
 * that gave the answers. After a pass, it takes a few random walks with a tap between the binding
 * and the code. The tap changes stacks and timing, so these walks yield gaps but never a failure.
 */
import { type AnyRunningBinding, isRunning } from '../../../project/binding/loadBinding.ts';
import type { Runtime } from '../../../base/runtime/runtime.ts';
import { callerOf, tapCode } from '../../../base/userCode/codeTap.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { driverFor, type CodeBinding } from '../driver.ts';
import type { ReplayContext } from '../strategies.ts';
import { runWalks } from '../walks.ts';
import { CallAudit } from './callAudit.ts';
import { UnobservedFields } from './unobservedFields.ts';

type Callable = (...args: unknown[]) => unknown;

const sample = { steps: 64, budgetMs: 3_000, lanes: 1, maxFailures: 1 };
/** A round of running code has 16 walks. */
const depths = { pure: 32, running: 10 };
/** Whether a shorter timer is still pending depends on the speed of the machine. */
const timerMsMin = 1_000;

/** Audits only the default replay of a state graph, in its first shard. */
export async function auditBinding(context: ReplayContext): Promise<Gap[]> {
  const { graph, binding, options, settings, shard } = context;
  const isPure = !isRunning(binding);
  const isDefault = isPure ? settings.mode === 'edges' : settings.allPhases === true;
  if (!isDefault || shard.index > 0) return [];
  const calls = new CallAudit(isPure);
  const tap = tapCode(binding, calls.onCodeCall);
  if (tap === undefined) return [];
  const fields = new UnobservedFields(graph.variables.filter((v) => !binding.hidden?.includes(v)));
  const hasRealTimers = isRunning(binding) && !binding.deterministic;
  const timers = new RealTimers(hasRealTimers ? tap.files : []);
  try {
    const { onProgress: _, startTimes: __, conduct: ___, ...quiet } = options;
    const walkOptions = {
      ...quiet,
      ...sample,
      seed: 1,
      depth: depths[isPure ? 'pure' : 'running'],
    };
    const watched = watchedBinding(binding, calls, fields, timers);
    const run = await runWalks(driverFor(graph, watched, walkOptions), walkOptions);
    const failure = run.failed[0]?.failure;
    if (failure !== undefined)
      return [gap('excused-failure', `a walk failed after the pass: ${failure.summary}`)];
    if (run.verdict !== 'ok') return [];
    // What never happened in only some of the walks would depend on the speed of the machine.
    const isCutShort = run.seconds * 1000 >= sample.budgetMs;
    const absences = isCutShort ? [] : [...calls.absenceGaps(tap), ...fields.gaps];
    return [...calls.observedGaps, ...absences, ...timers.gaps];
  } finally {
    tap.remove();
    timers.remove();
  }
}

function watchedBinding(
  binding: CodeBinding,
  calls: CallAudit,
  fields: UnobservedFields,
  timers: RealTimers,
): CodeBinding {
  // Actions that share a function are outcomes of one call, and must still share it.
  const watchedByAction = new Map<unknown, Callable>();
  const entries = Object.entries(binding.actions).map(([name, action]) => {
    if (!watchedByAction.has(action))
      watchedByAction.set(action, calls.watch(name, action as Callable));
    return [name, watchedByAction.get(action)!] as const;
  });
  const hooks = isRunning(binding)
    ? runningHooks(binding, calls, fields, timers)
    : {
        init: calls.watch('init', binding.init.bind(binding) as Callable),
        view(state: unknown) {
          void fields.probe(state, (standIn) => binding.view(standIn));
          return binding.view(state);
        },
      };
  const copy = Object.create(Object.getPrototypeOf(binding) as object) as CodeBinding;
  return Object.assign(copy, binding, hooks, { actions: Object.fromEntries(entries) });
}

function runningHooks(
  binding: AnyRunningBinding,
  calls: CallAudit,
  fields: UnobservedFields,
  timers: RealTimers,
): Pick<AnyRunningBinding, 'start' | 'observe' | 'stop'> {
  return {
    start(constants, initial, runtime) {
      const interleave: Runtime['interleave'] = (store, options) => {
        calls.stores.add(store);
        return runtime.interleave(store, options);
      };
      return binding.start(constants, initial, { ...runtime, interleave });
    },
    async observe(subject) {
      await fields.probe(subject, (standIn) => binding.observe(standIn));
      return binding.observe(subject);
    },
    stop(subject) {
      timers.notePending();
      return binding.stop?.(subject);
    },
  };
}

/** Records the long timers that the given files set outside a virtual clock. */
class RealTimers {
  readonly #original = globalThis.setTimeout;
  readonly #delayByTimer = new Map<object, number>();
  #pendingMs = 0;

  constructor(private readonly files: readonly string[]) {
    const apply = (original: typeof setTimeout, receiver: unknown, args: unknown[]): unknown => {
      const timer = Reflect.apply(original, receiver, args) as object;
      const caller = Number(args[1]) >= timerMsMin ? callerOf(apply) : '';
      if (files.some((file) => caller.includes(file)))
        this.#delayByTimer.set(Object(timer) as object, Number(args[1]));
      return timer;
    };
    if (files.length > 0) globalThis.setTimeout = new Proxy(this.#original, { apply });
  }

  get gaps(): Gap[] {
    if (this.#pendingMs === 0) return [];
    const text = `the code set a timer of ${this.#pendingMs} ms, which never fired`;
    const next = 'Set `deterministic: true`, and bind the passing of time to runtime.advance.';
    return [gap('unfired-timers', text, { next })];
  }

  notePending(): void {
    // Node has no public way to ask whether a timer has fired or been cleared.
    for (const [timer, ms] of this.#delayByTimer)
      if (Reflect.get(timer, '_destroyed') === false)
        this.#pendingMs = Math.max(this.#pendingMs, ms);
    this.#delayByTimer.clear();
  }

  remove(): void {
    if (this.files.length > 0) globalThis.setTimeout = this.#original;
  }
}
