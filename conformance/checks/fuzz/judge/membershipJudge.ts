/**
 * Judges a cluster whose views name its members or its durable state. Some rules and goals concern
 * only clusters that change their members, or that have witnesses. Elsewhere they are neither
 * claimed, since they hold vacuously, nor gaps.
 */
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import type { Observation, Rules, RulesRequest, RuleViolation, View } from '../rules.ts';

/** The rules and goals that apply only if some run satisfies a definition of MembershipRules. */
const namesByCondition: Readonly<Record<string, readonly string[]>> = {
  ChangedMembership: [
    'OnePendingChange',
    'ChangeFollowsOwnCommit',
    'QuorumsIntersect',
    'ConfigurationAgreement',
    'ConfigurationReverts',
    'ConfigurationKeepsUp',
    'GoalCompletedChange',
    'GoalCommittedChange',
  ],
  JointConfiguration: ['GoalLeftJointConfiguration'],
  WitnessConfigured: ['WitnessesApplyNothing'],
};

/** The spec of the shipped rules must track these as goals. */
export const conditionNames = [...Object.keys(namesByCondition), 'CandidateShown'];

export class MembershipJudge implements Rules {
  readonly name: string;
  readonly initialOnly: readonly string[];
  readonly fields: readonly string[];
  readonly readsAcknowledged: boolean;
  readonly unused: readonly string[];
  readonly #specs: readonly [Rules, ...Rules[]];
  readonly #request: Pick<RulesRequest, 'reach' | 'hasChanges'>;

  /** The first spec has the shipped rules. A second has the user's, if those are compiled apart. */
  constructor(
    specs: readonly [Rules, ...Rules[]],
    request: Pick<RulesRequest, 'reach' | 'hasChanges'>,
  ) {
    this.#specs = specs;
    this.#request = request;
    this.name = specs[0].name;
    this.initialOnly = specs.flatMap(({ initialOnly }) => initialOnly);
    this.fields = [...new Set(specs.flatMap(({ fields }) => fields))];
    this.readsAcknowledged = specs.some(({ readsAcknowledged }) => readsAcknowledged);
    this.unused = specs.flatMap(({ unused }) => unused);
  }

  get names(): readonly string[] {
    return [...new Set(this.#applicable(({ names }) => names, String))];
  }

  get skipped(): Rules['skipped'] {
    return this.#applicable(
      ({ skipped }) => skipped,
      ({ name }) => name,
    );
  }

  get skippedGoals(): readonly string[] {
    return this.#applicable(({ skippedGoals }) => skippedGoals, String);
  }

  get goals(): ReadonlyMap<string, boolean> {
    const all = this.#applicable(
      ({ goals }) => [...goals],
      ([name]) => name,
    );
    // A user's goal may have the name of a shipped one, and then both must be reached.
    return new Map(all.map(([name]) => [name, all.every((each) => each[0] !== name || each[1])]));
  }

  get inapplicable(): readonly string[] {
    const { reach, hasChanges } = this.#request;
    const isMet = (condition: string): boolean =>
      this.#specs[0].goals.get(condition) === true ||
      (condition === 'ChangedMembership' && hasChanges === true);
    return Object.entries(namesByCondition)
      .flatMap(([condition, names]) => (isMet(condition) ? [] : names))
      .filter((name) => !reach.includes(name));
  }

  mistakes(isComplete: boolean): readonly Gap[] {
    const gaps = this.#specs.flatMap((spec) => spec.mistakes?.(isComplete) ?? []);
    if (!isComplete || this.#specs[0].goals.get('CandidateShown') !== false) return gaps;
    return [
      ...gaps,
      gap(
        'unchecked-rule',
        'no view showed a candidate, so the rule VotesForLaterLog checked no vote',
        {
          name: 'VotesForLaterLog',
          next: "Return role: 'candidate' from `view` while a node asks for votes.",
        },
      ),
    ];
  }

  start(views: ReadonlyMap<string, View>): readonly RuleViolation[] {
    return this.#specs.flatMap((spec) => spec.start(views));
  }

  step(observation: Observation): readonly RuleViolation[] {
    return this.#specs.flatMap((spec) => spec.step(observation));
  }

  #applicable<T>(itemsOf: (spec: Rules) => readonly T[], nameOf: (item: T) => string): T[] {
    const [shipped, ...own] = this.#specs;
    const conditions = conditionNames.filter((name) => !this.#request.reach.includes(name));
    const hidden = [...this.inapplicable, ...conditions];
    const items = itemsOf(shipped).filter((item) => !hidden.includes(nameOf(item)));
    return [...items, ...own.flatMap(itemsOf)];
  }
}
