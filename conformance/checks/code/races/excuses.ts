/** Counts the results that a search of schedules accepted only by a concession (see `Episode`). */
import type { Decision } from '../../../base/runtime/scheduler.ts';
import { shorten } from '../../../base/text/shorten.ts';
import { gap, type Gap, type GapDetails } from '../../../base/verdict/findings.ts';
import type { ScheduledCall } from './callControl.ts';
import { exclusionAdvice, type Doubt } from './doubts.ts';
import { patternFor, thrownBy } from './expectedOutcomes.ts';

/** Messages may contain IDs, so the others of an action are counted with its last one. */
const messagesPerActionMax = 3;
const messageLengthMax = 200;

const declaredStop = 'the binding has `overlap.recovers: false`';

/** An injected crash skips `finally` but keeps the memory. That is a bound of every search. */
export const crashBound: GapDetails = {
  next: 'To check recovery, add an action to the binding that restarts the code on the same store.',
  accepted: 'an injected crash keeps the locks in memory',
};

const noFaultsAdvice =
  'If the store cannot fail and the process cannot crash, set `overlap: { faults: 0 }` in the binding.';

export class Excuses {
  readonly gaps: Gap[] = [];

  add(action: string, call: ScheduledCall, doubt: Doubt | undefined): void {
    this.count(withDoubt(gapOf(action, call), doubt));
  }

  addHang(name: string, doubt: Doubt | undefined): void {
    const text = `${name} never returned after it overlapped another call, although the spec allows it`;
    const next = 'Correct the code, so that a call that has to wait does not hold up this one.';
    this.count(withDoubt(gap('excused-error', text, { name, next }), doubt));
  }

  addAfterCrash(name: string): void {
    const text = `${name} did not reach its store after an injected crash`;
    this.count(gap('unchecked-final-state', text, { name, ...crashBound }));
  }

  addUnsettled(): void {
    const text = 'the system was not checked at rest after an injected fault';
    const next = `Set \`overlap: { faults: 1 }\` in the binding, which checks it. ${noFaultsAdvice}`;
    this.count(gap('unchecked-final-state', text, { next }));
  }

  /** After a fault in the action `struck`, a call went wrong only until virtual time had passed. */
  addLateRecovery(name: string, struck: string): void {
    const text = `${name} was served again only some time after an injected fault in ${struck}`;
    this.#countOnce(gap('excused-after-fault', text, { name }));
  }

  addDirtyFailure(name: string, struck: string): void {
    const text = `${name} threw or refused after an injected fault in ${struck}, and yet changed the state`;
    const next = `Correct the code, so that a call which fails after a fault has no effect. ${noFaultsAdvice}`;
    this.addUndeclaredFault(text, { name, next });
  }

  /** After such a fault, time did not help a call, or it claimed a wrong success. */
  addLastingDamage(name: string, struck: string): void {
    const text = `${name} hung, threw or disagreed with the model after an injected fault in ${struck}, and waiting does not repair that`;
    const next = `Make the code release its locks when a store call fails, or let them expire. If it may stop serving after a fault, or ${name} needs a result that the fault has lost, set \`overlap: { recovers: false }\` in the binding. If the store cannot fail, set \`faults: 0\`.`;
    this.addUndeclaredFault(text, { name, next, isStop: true });
  }

  /** A call gave up with a declared outcome after a fault, although no other call was running. */
  addLockout(name: string, isServedLater: boolean, struck: string, mayStop: boolean): void {
    if (mayStop) this.addStop(struck, `${name} gave up`, true);
    else if (isServedLater) this.addLateRecovery(name, struck);
    else this.addLastingDamage(name, struck);
  }

  /** The same after a race without a fault. */
  addLockoutByRace(name: string, isServedLater: boolean): void {
    const duration = isServedLater ? 'for a while' : 'even a day later';
    const text = `after a race, ${name} gave up ${duration}, although no other call was running`;
    const next = 'Make the code release its locks on every path.';
    this.count(gap(isServedLater ? 'excused-refusal' : 'excused-result', text, { name, next }));
  }

  /** Without a spec: a call had to wait after a race, or after a fault in `struck`, and then went wrong. */
  addWrongLateCall(name: string, struck: string | undefined): void {
    const cause = struck === undefined ? 'a race' : `an injected fault in ${struck}`;
    const text = `${name} succeeded a day after ${cause}, but with another result or state than in a sequential run that waits as long`;
    const next = `Correct what ${name} does once a lock has expired or a circuit breaker has closed.`;
    if (struck === undefined) this.count(gap('excused-result', text, { name, next }));
    else this.addUndeclaredFault(text, { name, next: `${next} ${noFaultsAdvice}` });
  }

  addHalfDone(name: string): void {
    const text = `an injected fault left ${name} half done, and its retry was locked out`;
    const next = `Make the call's writes atomic, and leave its locks out of what \`observe\` returns. ${noFaultsAdvice}`;
    this.addUndeclaredFault(text, { name, next });
  }

  addUndeclaredFault(text: string, details: GapDetails): void {
    this.#countOnce(gap('undeclared-fault', text, details));
  }

  /** After a fault in the action `name`, the code no longer served a call. */
  addStop(name: string, summary: string, isDeclared: boolean): void {
    const text = `after an injected fault in ${name}, ${summary}`;
    const accepted = declaredStop;
    const next =
      'If the code must serve again after a fault, set `overlap: { recovers: true }` in the binding, to see this as a failure with its schedule. If it may stop, set `recovers: false`.';
    if (isDeclared) this.#countOnce(gap('excused-after-fault', text, { name, accepted }));
    else this.addUndeclaredFault(text, { name, next, isStop: true });
  }

  /** The call ended with an error or a result that the binding declares. */
  addExpected(action: string, call: ScheduledCall): void {
    const isError = 'error' in call.result!;
    const accepted = `listed in \`overlap.${isError ? 'errors' : 'refusals'}\``;
    this.count({ ...(isError ? gapOf(action, call) : refusalGap(action, 'a refusal')), accepted });
  }

  /** The result of the call was accepted because of a choice of its store. */
  addStoreChoice(name: string, isStale: boolean): void {
    const text = isStale
      ? 'used a stale read'
      : 'gave up after a conflict, a lost reply or an unprocessed item';
    const retried = 'its caller is assumed to retry';
    const accepted = isStale ? 'listed in `overlap.stale`' : retried;
    this.count(gap('excused-result', `${name} ${text}`, { name, accepted }));
  }

  /** `difference` says what was wrong before the retry, in the schedule of these `decisions`. */
  addRetry(name: string, difference: string, decisions: readonly Decision[]): void {
    const text = [
      `an injected fault left ${name} half done, until Bisim called it again`,
      `before the retry: ${difference}`,
      `schedule: ${decisions.map(({ take }) => take).join('; ')}`,
    ];
    this.#countOnce(gap('completed-by-retry', text.join('\n'), { name }));
  }

  /** Keeps only the first text for each action and promise. */
  #countOnce(added: Gap): void {
    const known = this.#similarTo(added).find(({ isStop }) => isStop === added.isStop);
    this.count({ ...added, text: known?.text ?? added.text });
  }

  #similarTo(added: Gap): Gap[] {
    return this.gaps.filter(({ id, name }) => id === added.id && name === added.name);
  }

  count(added: Gap): void {
    const similar = this.#similarTo(added);
    const known = gapToJoin(added, similar);
    if (added.accepted !== undefined || known?.accepted === undefined)
      return this.#join(added, known);
    // An accepted gap must not absorb an open one.
    const open = similar.filter(({ accepted }) => accepted === undefined);
    this.#join(added, gapToJoin(added, open));
  }

  #join(added: Gap, known: Gap | undefined): void {
    if (known === undefined) {
      this.gaps.push(added);
      return;
    }
    this.gaps[this.gaps.indexOf(known)] = { ...known, count: known.count + 1 };
  }
}

/** The gap with the same text or, once there are enough different texts, the last of them. */
function gapToJoin(added: Gap, similar: readonly Gap[]): Gap | undefined {
  const kept = similar.slice(0, messagesPerActionMax);
  return kept.find(({ text }) => text === added.text) ?? kept[messagesPerActionMax - 1];
}

/** The overlap that needed a concession may be one that never happens. */
function withDoubt(excuse: Gap, doubt: Doubt | undefined): Gap {
  if (doubt === undefined || excuse.id === 'excused-refusal') return excuse;
  const alternative = excuse.next.replace(/^./, (letter) => letter.toLowerCase());
  return { ...excuse, next: `${exclusionAdvice(doubt)} Otherwise, ${alternative}` };
}

/** After a fault, no declaration turns the error of another call into a failure. */
function errorAdvice(call: ScheduledCall): string {
  const pattern = patternFor(thrownBy(call));
  const correction = call.episode.hasFault
    ? `Correct the code. ${noFaultsAdvice}`
    : 'Set `overlap: { errors: [] }` in the binding, to see the schedule that causes this error. If another action stops the instance, list it in `except`.';
  if (pattern === undefined) return correction;
  return `${correction} If callers expect the error, set \`errors: [${pattern}]\`.`;
}

function refusalGap(name: string, answer = 'false'): Gap {
  const text = `${name} returned ${answer} while it overlapped another call, although the spec allows it`;
  return gap('excused-refusal', text, { name });
}

function gapOf(name: string, call: ScheduledCall): Gap {
  const { result, fault } = call;
  if ('error' in result!) {
    const message = shorten((result.error as Error).message.split('\n')[0]!, messageLengthMax);
    return gap('excused-error', `${name} threw because of another call: ${message}`, {
      name,
      items: [{ content: message }],
      next: errorAdvice(call),
    });
  }
  const isRefusal = result!.answer === false;
  if (fault !== undefined) {
    const problem = isRefusal ? 'returned false although it took effect' : 'had no effect';
    const text = `${name} swallowed a failure of its store, and ${problem}`;
    const next = `Let the store's errors reach the binding's action. ${noFaultsAdvice}`;
    return gap('excused-result', text, { name, next });
  }
  if (isRefusal) return refusalGap(name);
  return gap('excused-result', `${name} reported success, but another call had disabled it`, {
    name,
    next: "Make the binding's action await the code, and return true or false as the code decides.",
  });
}
