import { javaFailureAdvice, limitAdvice } from '../../tla/tlc/limitAdvice.ts';
import { missingModuleHint } from '../../tla/tlc/missingModule.ts';

function adviceForTlcError(message: string): string | undefined {
  if (/did not specify the (initial|next) state/.test(message))
    return 'Specify the behaviour in the cfg: INIT Init and NEXT Next, or SPECIFICATION Spec.';
  const constant = /constant parameter (\S+) is not assigned a value/.exec(message)?.[1];
  if (constant !== undefined)
    return `Add a line to the cfg, such as this one for a model value: CONSTANT ${constant} = ${constant}`;
  return missingModuleHint(message) ?? limitAdvice(message);
}

/** Returns advice for a search that reached no verdict. */
export function nextStep(kind: string, tlcMessage = ''): string {
  const adviceByKind: Record<string, string> = {
    parse: 'Correct the spec at the reported location.',
    config: 'Correct the cfg: its constants and properties must be those of the spec.',
    disagreement:
      'Either evaluator may be wrong. Check the expression by hand, or run TLC 1.8 with --jar; docs/bisim/reference/checkers.md lists the known TLC bugs.',
    unsupported:
      'Replace the operator in the cfg (Name <- YourDefinition, or Name <- [Module] YourDefinition if Module is instantiated), or put CommunityModules-deps.jar next to the spec and run bisim check with --allow-overrides and the --jar of TLC 1.8.',
    timeout: 'Make the model smaller, or raise timeoutMs in bisim.config.ts.',
    memory: 'Make the model smaller, or raise memoryMb in bisim.config.ts.',
    states: 'Make the model smaller, or raise the limit on states.',
    disk: 'Free space on the disk, or point TMPDIR elsewhere.',
    doubtful: 'Search all states, without SYMMETRY and VIEW in the cfg.',
    excluded: 'Move that conjunct into Init and, primed, into Next.',
    goal: 'Raise the model’s constants or relax its constraints. If they suffice, correct the goal or the guards that lead to it.',
    crash: javaFailureAdvice,
    interrupted: 'Run again.',
  };
  // These kinds of error also arise from valid TLA+ that this version of TLC cannot run.
  const advice = ['parse', 'config', 'evaluation'].includes(kind)
    ? adviceForTlcError(tlcMessage)
    : undefined;
  return advice ?? adviceByKind[kind] ?? 'Correct the expression that could not be evaluated.';
}

/** Returns advice for a violation whose diagnostic has no fix. */
export function violationAdvice(kind: string | null): string {
  const adviceByKind: Record<string, string> = {
    liveness: 'Add fairness for the action that should end this loop, or correct its guard.',
    history: 'Correct the action that goes wrong in this trace, or else the events of its steps.',
    assume: 'Correct the model’s constants, or the ASSUME.',
    empty: 'Check Init, the guards of Next, the constants, and any log that the spec reads.',
    rejected: 'Correct the program that wrote the log, or the spec if it should allow that step.',
    postcondition: 'Correct the spec, the input that it reads, or the POSTCONDITION.',
  };
  const general = 'Correct the action that goes wrong in this trace, or else the property.';
  return adviceByKind[kind ?? ''] ?? general;
}
