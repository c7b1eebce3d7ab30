/** Adds to an action's traits what one of its calls has done while it ran alone. */
import type { ScheduledCall } from './callControl.ts';
import type { SchedulePolicy } from './policy.ts';

/** The policy decides by these, so they must not change during a systematic search. */
export function learnTraits<S>(
  policy: SchedulePolicy<S>,
  call: ScheduledCall,
  nowMs: number,
): void {
  const traits = policy.traitsOf(call.label);
  const advancedMs = nowMs - call.beganAtMs;
  traits.setsTimer ||= call.setsTimer && !call.open!.immediate;
  traits.awaitsCode ||= call.hasOwnPause || call.created.promises > 0;
  traits.advancesTime ||= call.advancesTime;
  if (advancedMs > 0 && (call.advancesTime || policy.passesTime(call.label)))
    policy.observed.tickMs = Math.min(policy.observed.tickMs, advancedMs);
  traits.awaits ||= !call.open!.immediate;
  traits.checksItself ||= !call.open!.immediate && !call.isTaken;
  traits.usesStore ||= call.storeCalls > 0;
  traits.sleepsMs = Math.max(traits.sleepsMs, call.sleptMs);
}

/** No decision of the policy depends on these, so every run may add to them. */
export function noteAwaits<S>(policy: SchedulePolicy<S>, call: ScheduledCall): void {
  const traits = policy.traitsOf(call.label);
  const waitsForTime = call.advancesTime || call.sleptMs > 0 || policy.passesTime(call.label);
  traits.skipsStore ||= call.storeCalls === 0;
  traits.pauses ||= call.hasPaused;
  traits.unpausedMethod ??= call.unpausedMethod;
  if (!waitsForTime) {
    if (!call.open!.immediate && !call.hasPaused && traits.awaitsUnpaused !== 'in code')
      traits.awaitsUnpaused = call.awaitsOnlyInBinding ? 'in binding' : 'in code';
    traits.awaitsRealIo ||= call.awaitedRealIo;
  }
  if (!call.advancesTime) traits.unawaitedMethod ??= call.unawaitedMethod;
}
