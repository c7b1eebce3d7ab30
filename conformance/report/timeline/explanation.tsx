/**
 * The text around the timeline's chart: the list of offending operations, the details of the
 * selected operation, and the legend. An offender is an operation that is involved in the
 * violation, or that cannot extend the longest legal order. An order's `refusals` lists the latter,
 * with the reason for each.
 */
import type { VNode } from 'preact';
import type { KeyOrder, OperationOutcome, TimelineData } from '../../results/history/timeline.ts';
import { orderOf, outcomeOf, type Offenders, type LinearizationPoints } from './selection.ts';

/** Timeline data, with the linearization points and offending operations derived from it. */
export interface TimelineAnalysis {
  readonly data: TimelineData;
  readonly points: LinearizationPoints;
  readonly offenders: Offenders;
}

interface OperationProps {
  readonly analysis: TimelineAnalysis;
  readonly operation: number;
}

export const listedOffendersMax = 40;

const outcomeNotes: Record<OperationOutcome, string> = {
  ok: '',
  fail: 'Failed, so it had no effect. ',
  info: 'Indeterminate: it may take effect at any time after its call, or never. ',
  eventual: 'An eventually consistent read, which needs no linearization point. ',
};

export function formatClientAndTime(data: TimelineData, operation: number): string {
  const client = data.clients[data.client[operation] as number];
  const times = `${data.invoke[operation]} to ${data.end[operation] ?? '?'}`;
  return `client ${client}, time ${data.source?.[operation] ?? times}`;
}

function OrderPosition({ analysis, operation }: OperationProps): VNode {
  const { data, points, offenders } = analysis;
  const order = orderOf(data, operation);
  const step = points.step[operation] as number;
  const outcome = outcomeOf(data, operation);
  const rejection =
    offenders.get(operation) ?? order?.refusals.find((each) => each.operation === operation);
  if (rejection?.why !== undefined) {
    return <span class="tl-why">Cannot come next: {rejection.why}</span>;
  }
  if (order === undefined || outcome === 'fail' || outcome === 'eventual') {
    return <span>{outcomeNotes[outcome]}</span>;
  }
  const orderName = order.isComplete ? 'linearization' : 'longest legal order';
  if (step === -1) return <span>{`${outcomeNotes[outcome]}Not part of the ${orderName}.`}</span>;
  return (
    <span>
      {outcomeNotes[outcome]}Step {step + 1} of {order.operations.length} in the {orderName}. State
      before: <code>{order.states[step]}</code>, after: <code>{order.states[step + 1]}</code>
    </span>
  );
}

export function OperationDetails({ analysis, operation }: OperationProps): VNode {
  return (
    <div class="tl-details" role="status">
      <div>
        <code>{analysis.data.label[operation]}</code>{' '}
        <span class="muted">{formatClientAndTime(analysis.data, operation)}</span>
      </div>
      <OrderPosition analysis={analysis} operation={operation} />
    </div>
  );
}

function describeLastChange(data: TimelineData, { operations, states }: KeyOrder): string {
  const operation = operations.findLast((_, step) => states[step] !== states[step + 1]);
  if (operation === undefined) return '';
  return `, reached by ${data.label[operation]} (${formatClientAndTime(data, operation)})`;
}

interface ListProps {
  readonly analysis: TimelineAnalysis;
  readonly onSelect: ((operation: number) => void) | undefined;
}

export function OffenderList({ analysis, onSelect }: ListProps): VNode | null {
  const { data, offenders } = analysis;
  const offenderEntries = [...offenders];
  if (offenderEntries[0] === undefined) return null;
  const order = orderOf(data, offenderEntries[0][0]);
  const involved = offenderEntries.filter(([, { isInvolved }]) => isInvolved);
  const otherCandidates = offenderEntries.slice(involved.length);
  const renderList = (entries: typeof offenderEntries): VNode => (
    <ol>
      {entries
        .slice(0, listedOffendersMax)
        .sort(([, a], [, b]) => a.number - b.number)
        .map(([operation, { number, isToBlame }]) => (
          <li key={operation}>
            <span class={isToBlame ? 'tl-number tl-blamed' : 'tl-number'}>{number}</span>
            <div>
              {onSelect === undefined ? (
                <code>{data.label[operation]}</code>
              ) : (
                <button onClick={() => onSelect(operation)}>{data.label[operation]}</button>
              )}{' '}
              <span class="muted">{formatClientAndTime(data, operation)}</span>
            </div>
            <OrderPosition analysis={analysis} operation={operation} />
          </li>
        ))}
    </ol>
  );
  return (
    <div class="tl-offenders">
      <p>
        <span class="tl-title">Offending operations.</span>{' '}
        {order?.isComplete === false && (
          <>
            The longest legal order found has length {order.operations.length} and ends in the state{' '}
            <code>{order.states.at(-1)}</code>
            {describeLastChange(data, order)}.
          </>
        )}
      </p>
      {renderList(involved)}
      {involved.length > listedOffendersMax && (
        <p class="muted">and {involved.length - listedOffendersMax} more</p>
      )}
      {otherCandidates.length > 0 && (
        <details class="tl-others" open={otherCandidates.length <= 3}>
          <summary>Other candidates for the next step ({otherCandidates.length})</summary>
          {renderList(otherCandidates)}
        </details>
      )}
    </div>
  );
}

export function Legend({ hasOrder }: { readonly hasOrder: boolean }): VNode {
  const orderEntries = {
    'tl-dot': 'linearization point in one legal order',
    'tl-ordered': 'in that order',
  };
  const entries = {
    ...(hasOrder && orderEntries),
    'tl-ok': hasOrder ? 'not in that order' : 'completed',
    'tl-blamed': 'offending',
    'tl-info': 'indeterminate',
    'tl-fail': 'failed',
  };
  return (
    <ul class="tl-legend">
      {Object.entries(entries).map(([kind, text]) => (
        <li key={kind}>
          <span class={kind} /> {text}
        </li>
      ))}
    </ul>
  );
}
