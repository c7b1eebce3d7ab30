import type { Gap } from '../../base/verdict/findings.ts';

export type Advice = Pick<Gap, 'next' | 'nextIn'>;

/** Words a step that changes a setting of the search, which is a flag, a key of the config or an option. */
export function settingAdvice(
  name: 'steps' | 'depth',
  value: number,
  sentence: (setting: string) => string,
  replacesBudget = false,
): Advice {
  const instead = (budget: string): string => (replacesBudget ? ` and without ${budget}` : '');
  return {
    next: sentence(`--${name} ${value}${instead('--budget')}`),
    nextIn: {
      verify: sentence(`\`${name}: ${value}\` in the cluster's entry in bisim.config.ts`),
      vitest: sentence(`the option \`${name}: ${value}\`${instead('`budgetMs`')}`),
    },
  };
}
