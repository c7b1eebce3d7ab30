/**
 * The section of the HTML report for counterexamples, failing replays and rejected traces. It
 * reuses the trace components of the interactive explorer (`bisim explore`).
 */
import type { VNode } from 'preact';
import { renderToString } from 'preact-render-to-string';
import { JsonData } from '../../../report/viewer/pageShell.tsx';
import { ScheduleLanes } from '../../../report/viewer/scheduleLanes.tsx';
import { afterInitialState } from '../../../report/viewer/diagramLayout.ts';
import { stepTitle } from '../../../report/text/behaviourText.ts';
import { falseConjunctLines } from '../../../report/text/conjunctText.ts';
import { guardLines } from '../../../report/text/rejectionText.ts';
import type { EntryTable } from '../../../report/views/entryTables.ts';
import type { BehaviourView, StepView } from '../../../report/views/reportPage.ts';
import { LassoNote } from '../../../report/viewer/stepper.tsx';
import { faultOf } from '../../../report/viewer/stepMark.tsx';
import { placeLines } from '../../../base/errors/diagnostic.ts';
import { StaticTrace, type TraceData } from '../../../report/viewer/traceViewer.tsx';
import { Markup, truncateText } from '../../../report/viewer/markup.ts';
import type { Section } from './section.ts';

const valueMax = 4_000;
const changesMax = 20;

export function traceSection(behaviours: readonly BehaviourView[], scope = ''): Section {
  return {
    id: 'counterexamples',
    title: 'Counterexamples',
    count: behaviours.length,
    pieces: behaviours.map((behaviour, index) =>
      Markup.trusted(renderToString(article(behaviour, `${scope}b${index}`))),
    ),
    pluralNoun: 'counterexamples',
  };
}

/**
 * Truncates every string in a step. It keeps the list of changes only for truncated variables,
 * whose changes might otherwise be invisible.
 */
function truncateStep(step: StepView): StepView {
  const changes = step.changes
    ?.filter(({ variable }) => (step.state[variable] ?? '').length > valueMax)
    .slice(0, changesMax);
  const shorten = (_: string, value: unknown): unknown =>
    typeof value === 'string' ? truncateText(value, valueMax) : value;
  return JSON.parse(JSON.stringify({ ...step, changes }, shorten)) as StepView;
}

function entryTable({ title, indexes, rows, omittedCount }: EntryTable): VNode {
  return (
    <div class="scroll">
      <table class="entries">
        <caption>
          {title}, with the entries that differ marked
          {omittedCount > 0 && `; ${omittedCount} more indexes differ`}
        </caption>
        <thead>
          <tr>
            {['Index', ...indexes].map((heading) => (
              <th scope="col">{heading}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ node, cells }) => (
            <tr>
              <th scope="row">{node}</th>
              {cells.map(({ text, isMarked }) => (
                <td>{isMarked ? <mark class="bad">{text}</mark> : text}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** The part of the spec or of the code that the behaviour contradicts, which is never collapsed. */
function causeOf(behaviour: BehaviourView): string[] {
  const { falseConjunct, falseGuard, rejection, places = [], steps } = behaviour;
  const conjunct = falseConjunct ?? rejection?.falseGuards[0];
  if (conjunct) return falseConjunctLines(conjunct);
  if (falseGuard) return guardLines(falseGuard);
  const quoted = places.filter(({ source }) => source !== undefined);
  if (quoted.length > 0)
    return quoted.flatMap((place) => placeLines({ ...place, label: place.label ?? '' }));
  const fault = faultOf(steps);
  return (steps[fault]?.falseGuards ?? []).map(
    ({ text, span }) =>
      `${span.module}.tla:${span.line}: the guard that is false at step ${fault + 1}: ${text}`,
  );
}

function article(behaviour: BehaviourView, id: string): VNode {
  const { title, reason, steps, lasso, back: loopStep, repeat, explore } = behaviour;
  const data: TraceData = { id, steps: steps.map(truncateStep), lasso };
  const [summary = '', ...rest] = truncateText(reason, valueMax).split('\n');
  const causeLines = causeOf(behaviour);
  return (
    <article class="behaviour" aria-label={title}>
      <h3>{title}</h3>
      {!behaviour.hasSummaryInTitle && <p class="reason">{summary}</p>}
      {causeLines.length > 0 && (
        <pre class="cause" tabIndex={0}>
          {causeLines.join('\n')}
        </pre>
      )}
      {rest.length > 0 && (
        <details class="more">
          <summary>In full</summary>
          <pre>{rest.join('\n')}</pre>
        </details>
      )}
      {behaviour.entryTables?.map(entryTable)}
      {behaviour.schedule && (
        <>
          <h4>Schedule</h4>
          <ScheduleLanes
            schedule={
              steps[0]?.number === 0 ? behaviour.schedule : afterInitialState(behaviour.schedule)
            }
          />
          <h4>Trace</h4>
        </>
      )}
      <div class="trace" id={id}>
        <StaticTrace {...data} />
      </div>
      <JsonData id={`${id}-data`} value={data} />
      <LassoNote
        lasso={lasso}
        loopAction={loopStep?.action && truncateText(stepTitle(loopStep), valueMax)}
      />
      {behaviour.next?.map((advice) => (
        <p class="repeat">next: {advice}</p>
      ))}
      {Object.entries({ repeat, explore }).map(
        ([label, command]) =>
          command && (
            <p class="repeat">
              {label}: <code>{command}</code>
            </p>
          ),
      )}
    </article>
  );
}
