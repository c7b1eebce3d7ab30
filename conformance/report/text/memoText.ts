import { counted } from './columns.ts';

/** States what a verdict assumes if replay answered `count` steps from its memo. */
export function reusedStepsText(count: number): string {
  return `${counted(count, 'step')} reused an earlier result (memoizeSteps), which assumes pure functions`;
}
