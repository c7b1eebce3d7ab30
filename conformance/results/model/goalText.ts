import type { GoalResult } from '../../tla/transitions/goalSchema.ts';

/** For example, "Committed at depth 7, NewLeader at depth 12". Empty if no goal was reached. */
export function reachedGoalsText(goals: readonly GoalResult[] = []): string {
  return goals
    .filter(({ reached }) => reached)
    .map(({ name, depth }) => (depth === undefined ? name : `${name} at depth ${depth}`))
    .join(', ');
}

export function reachedGoalsLines(goals: readonly GoalResult[] | undefined): string[] {
  const text = reachedGoalsText(goals);
  return text === '' ? [] : [`goals reached: ${text}`];
}

/** For example, "the code did not reach the goal Committed". Undefined if all were reached. */
export function unreachedGoalsText(
  subject: string,
  goals: readonly GoalResult[] = [],
): string | undefined {
  const names = goals.filter(({ reached }) => !reached).map(({ name }) => name);
  if (names.length === 0) return undefined;
  return `${subject} did not reach the ${names.length === 1 ? 'goal' : 'goals'} ${names.join(', ')}`;
}
