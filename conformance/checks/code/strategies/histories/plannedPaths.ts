/** Searches all histories of the recorded steps, and chooses the paths that the code must then take. */
import type { Random } from '../../../../base/runtime/random.ts';
import type { Path } from '../../../../tla/graph/tour.ts';
import type { ParameterNames } from '../../../../tla/spec/parameterNames.ts';
import {
  pathsToCheck,
  searchHistories,
  surveyCalls,
  type CallSurvey,
  type SearchEnd,
} from '../../../histories/allHistories.ts';
import { eventsAlong } from '../../../histories/eventGraph.ts';
import type { StepEvents } from '../../../histories/ledger.ts';
import { unseenPaths } from '../../../histories/unseenPaths.ts';
import type { Coroutine } from '../../../linearize/coroutine.ts';
import type { CodeBinding } from '../../../../project/binding/capabilities.ts';
import type { Driver, PathResult } from '../../drivers/driver.ts';
import { FailureLocator } from '../../drivers/failureLocator.ts';
import type { CodeHistories } from './codeHistories.ts';
import type { StepRecording } from './stepRecording.ts';

export type CoveredEnd = Exclude<SearchEnd, { type: 'suspect' }>;

export interface PlannedPath extends Path {
  /** The events that were recorded for each step. */
  readonly events: StepEvents;
}

const unrepeatedReason = 'a path had other events when the code took it from its start';

export class HistoryPlan {
  readonly #recording: StepRecording;
  readonly #histories: CodeHistories;
  readonly #survey: CallSurvey;
  readonly #end: SearchEnd;

  private constructor(
    recording: StepRecording,
    histories: CodeHistories,
    survey: CallSurvey,
    end: SearchEnd,
  ) {
    this.#recording = recording;
    this.#histories = histories;
    this.#survey = survey;
    this.#end = end;
  }

  static *search(recording: StepRecording, histories: CodeHistories): Coroutine<HistoryPlan> {
    const survey = yield* surveyCalls(recording.build());
    const end = yield* searchHistories(survey, histories.ledger.model);
    return new HistoryPlan(recording, histories, survey, end);
  }

  *paths(random: Random, stepsMax: number): Generator<PlannedPath> {
    const { graph } = this.#survey;
    for (const path of pathsToCheck(this.#survey, this.#end, unseenPaths(graph, random, stepsMax)))
      yield { ...this.#recording.modelPath(graph, path), events: eventsAlong(graph, path) };
  }

  /**
   * With `decode` and hidden variables, a state of the code may match a node to which it does not
   * belong. So such code cannot follow a path, and its steps from the decoded states are judged instead.
   */
  judgeDecoded(
    { binding, graph }: Driver,
    path: PlannedPath,
    names: ParameterNames,
  ): PathResult | undefined {
    if (!followsNoPaths(binding)) return undefined;
    const steps = path.events.map((events, i) => ({
      edge: path.edges[i]!,
      choice: undefined,
      events,
    }));
    const failure = this.#histories.judge(
      new FailureLocator(graph, names, new Int32Array(0)),
      steps,
    );
    const result = { steps: steps.length };
    return failure ? { ...result, verdict: 'violation', failure } : { ...result, verdict: 'ok' };
  }

  /** Must be called after the code has taken a path without a failure. */
  confirm({ events }: PlannedPath): void {
    if (!this.#histories.ledger.hasAccepted(events)) this.#recording.markInexact(unrepeatedReason);
  }

  /** What the search says about pure code that has passed on the paths. */
  get covered(): CoveredEnd {
    const end = this.#end;
    const reason = this.#recording.inexactReason;
    if (reason === undefined && end.type !== 'suspect') return end;
    return { type: 'limit', reason: reason ?? unrepeatedReason };
  }
}

export const followsNoPaths = (binding: CodeBinding): boolean =>
  'decode' in binding && binding.decode !== undefined && (binding.hidden ?? []).length > 0;
