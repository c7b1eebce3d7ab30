/**
 * Uses the recorded values to decide whether a parameter takes the result or the process, if its
 * name does not say. For `\E c \in {"a", "b"} : Allow(c)`, the processes "a" and "b" and the result
 * "allowed" show that the rule is `Allow(process) -> result`, and not `Allow(result)`.
 *
 * Invariant: a rule that is chosen here compares the result, so a choice cannot hide a wrong one.
 */
import { showValue } from '../../../base/text/showValue.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { fieldArgument, isField, usesField, type Rule } from './rules.ts';

export interface SpecProbe {
  /**
   * Whether the constant sets of Next may contain the operation's arguments. Undefined if the
   * arguments have no TLA+ value.
   */
  admits(rule: Rule, operation: Operation): boolean | undefined;
  /** True only if no step of the action changes the variable. */
  leavesUnchanged(action: string, variable: string): boolean;
}

export interface Candidates {
  /** The rule of `--action`, or else the one that follows from the names and order of parameters. */
  readonly preferred: Rule | undefined;
  readonly isExplicit: boolean;
  /** The rules that pass the process to one more parameter. */
  readonly withProcess: readonly Rule[];
  /** Whether a rule passes the result to a parameter whose name does not ask for it. */
  readonly passesResultByPosition: (rule: Rule) => boolean;
}

export interface RuleChoice {
  readonly rule: Rule | undefined;
  /** The other rules that the values allow. */
  readonly alternatives: readonly Rule[];
  /** Set if the values contradict the rule, so that a violation would probably be a false alarm. */
  readonly doubt?: string;
}

/** `operations` all have the same name. */
export function chooseRule(
  operations: readonly Operation[],
  { preferred, isExplicit, withProcess, passesResultByPosition }: Candidates,
  probe: SpecProbe,
): RuleChoice {
  if (preferred !== undefined && !passesResultByPosition(preferred))
    return { rule: preferred, alternatives: [] };
  const plausible = withProcess.filter((rule) => !readsStaleVariable(rule, probe));
  const alternatives = plausible.filter((rule) => admitsRequests(rule, operations, probe));
  const [first] = alternatives;
  const evident =
    alternatives.length === 1 &&
    usesField(first!, 'result') &&
    rangesOverProcesses(first!, operations, probe)
      ? first
      : undefined;
  const rule = preferred ?? evident;
  if (rule === undefined) return { rule, alternatives };
  const choice = { rule, alternatives: alternatives.filter((each) => each !== rule) };
  if (!passesResultByPosition(rule)) return choice;
  const completed = operations.filter(({ status }) => status === 'ok');
  const excluded = completed.filter((operation) => probe.admits(rule, operation) === false);
  if (excluded.length === 0) return choice;
  const isAllExcluded = excluded.length === completed.length;
  const hasRival = evident !== undefined && evident !== rule;
  if (isAllExcluded && hasRival && !isExplicit) return { rule: evident, alternatives: [] };
  // A wrong request is reported with its line when the requests are checked.
  if (!admitsRequests(rule, operations, probe)) return choice;
  const swapped = withProcessForResult(rule);
  const mayTakeProcess = !usesField(rule, 'process') && admitsRequests(swapped, operations, probe);
  const isMostlyExcluded = 2 * excluded.length > completed.length;
  const isInDoubt = isExplicit
    ? isAllExcluded && hasRival
    : isAllExcluded ||
      hasRival ||
      (isMostlyExcluded && mayTakeProcess && rangesOverProcesses(swapped, operations, probe));
  if (!isInDoubt) return choice;
  const doubt = `${excluded.length} of the ${completed.length} results, such as ${showValue(excluded[0]!.result)}, are outside the sets that Next quantifies over`;
  const needsTemplate = choice.alternatives.length === 0 && !usesField(rule, 'process');
  const template = plausible.length === 1 ? plausible : [swapped];
  return { rule, alternatives: needsTemplate ? template : choice.alternatives, doubt };
}

/** A variable that the action leaves unchanged holds the result of some other action. */
function readsStaleVariable({ calls, returns }: Rule, probe: SpecProbe): boolean {
  return returns?.kind === 'variable' && probe.leavesUnchanged(calls[0]!.action, returns.name);
}

function admitsRequests(rule: Rule, operations: readonly Operation[], probe: SpecProbe): boolean {
  return operations.every((each) => probe.admits(rule, { ...each, status: 'info' }) === true);
}

/**
 * Whether the set that contains the processes is evidently meant for them. Small integers lie in
 * many sets, so numbered processes must also be its first and last elements.
 */
function rangesOverProcesses(
  rule: Rule,
  operations: readonly Operation[],
  probe: SpecProbe,
): boolean {
  const numbers = [...new Set(operations.map(({ process }) => process))]
    .filter((process) => typeof process === 'number')
    .sort((a, b) => a - b);
  const strangers = numbers.length === 0 ? ['no process'] : [numbers[0]! - 1, numbers.at(-1)! + 1];
  return strangers.every(
    (process) => probe.admits(rule, { ...operations[0]!, process, status: 'info' }) === false,
  );
}

/** The user must replace `VARIABLE` with the variable that holds the result. */
function withProcessForResult({ op, calls }: Rule): Rule {
  return {
    op,
    calls: calls.map(({ action, args }) => ({
      action,
      args: args.map((each) => (isField(each, 'result') ? fieldArgument('process') : each)),
    })),
    returns: { kind: 'variable', name: 'VARIABLE' },
  };
}
