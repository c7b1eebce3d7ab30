/**
 * Lists the events of a schedule, in one CSS grid with their space-time diagram.
 *
 * With enough room each event is written in its lane. Otherwise, and wherever arrows would cross
 * the text, the lanes are drawn close together beside the events, as in the terminal.
 */
import type { VNode } from 'preact';
import { shorten } from '../../base/text/shorten.ts';
import type { ScheduleReport } from '../../results/schemas/schedule.ts';
import { colourOf, Diagram, gridColumn } from './diagram.tsx';
import { columnCount, scheduleLayout } from './diagramLayout.ts';

const eventsMax = 500;
const textLengthMax = 2_000;
const wideColumnsMax = 4;
/** The kinds of event that are not the code's own doing, and the tone of their badges. */
const tones = new Map([
  ['fault', 'bad'],
  ['crash', 'bad'],
  ['time', 'warn'],
  ['delay', 'warn'],
]);

interface EventProps {
  readonly schedule: ScheduleReport;
  readonly index: number;
  readonly column: number;
}

function EventRow({ schedule: { lanes, events, wrongAt }, index, column }: EventProps): VNode {
  const { step, lane, shared = false, kind, text, result, source, from } = events[index]!;
  const previous = events[index - 1];
  const sender = from === undefined ? undefined : events[from];
  const isRepeated = lane === previous?.lane && previous.shared !== true;
  const tone = tones.get(kind);
  const isCode = kind === 'store' || kind === 'message' || result !== undefined;
  return (
    <li
      data-kind={kind}
      style={`grid-row:${index + 1};--at:${gridColumn(column)};${colourOf(lane)}`}
    >
      <span class="lane-step">{step === previous?.step ? '' : step}</span>
      <div class="lane-event">
        {!shared && (
          <b class={isRepeated ? 'lane-repeated' : undefined}>
            {shorten(lanes[lane]!.label, textLengthMax)}{' '}
          </b>
        )}
        {tone && <span class={`badge ${tone}`}>{kind}</span>}{' '}
        {isCode ? <code>{shorten(text, textLengthMax)}</code> : shorten(text, textLengthMax)}{' '}
        {result !== undefined && (
          <code class="lane-result">→ {shorten(result, textLengthMax)}</code>
        )}{' '}
        {index === wrongAt && <span class="badge bad">goes wrong here</span>}{' '}
        {sender && (
          <small>
            sent by {shorten(lanes[sender.lane]!.label, textLengthMax)} in step {sender.step}
          </small>
        )}{' '}
        {source !== undefined && <small>{shorten(source, textLengthMax)}</small>}
      </div>
    </li>
  );
}

export function ScheduleLanes({ schedule }: { readonly schedule: ScheduleReport }): VNode {
  const events = schedule.events.slice(0, eventsMax);
  const layout = scheduleLayout(events);
  const { spans, arrows } = layout;
  const columns = columnCount(spans);
  const variant = arrows.length > 0 ? 'with-arrows' : columns <= wideColumnsMax ? 'may-widen' : '';
  const stepsBefore = (events[0]?.step ?? 0) - 1;
  const omittedCount = schedule.events.length - events.length;
  return (
    <div class="schedule-lanes">
      {stepsBefore > 1 && <div class="muted">After step {stepsBefore} of the trace:</div>}
      <div class="muted">Step ↓</div>
      <div class={`lane-grid ${variant}`} style={`--columns:${columns}`}>
        <Diagram layout={layout} />
        <ol aria-label="Events of the schedule, in order">
          {events.map(({ lane }, index) => (
            <EventRow schedule={schedule} index={index} column={spans.get(lane)!.column} />
          ))}
        </ol>
      </div>
      {omittedCount > 0 && (
        <div class="muted">{omittedCount} more events are listed in the JSON report.</div>
      )}
    </div>
  );
}

export const scheduleStyle = `
.schedule-lanes{container-type:inline-size;position:relative;margin:8px 0;font-size:13px;line-height:20px}
.lane-grid{--x:6px;--y:14px;--gap:18px;display:grid;grid-template-columns:28px repeat(var(--columns),min(var(--gap),45cqw/var(--columns))) minmax(0,1fr)}
.lane-grid.with-arrows{--gap:56px}
.lane-grid ol{display:contents}
.lane-grid li{display:grid;grid-column:1/-1;grid-template-columns:subgrid}
.lane-grid li>*{grid-row:1}
.lane-step{padding:4px 10px 0 0;text-align:right;color:var(--muted);font-variant-numeric:tabular-nums}
.lane-event{grid-column:-2;min-width:0;margin:1px 0;padding:3px 8px;border-radius:6px;overflow-wrap:anywhere}
:is([data-kind=store],[data-kind=fault])>.lane-event{background:var(--raised)}
.lane-event b{color:var(--lane);font-weight:600}
.lane-event code{font-size:12px;white-space:pre-wrap}
.lane-event .badge{font-size:11.5px}
.lane-event small{display:inline-block;color:var(--muted);font-size:12px}
.lane-result{font-weight:600;margin-inline:2px 6px}
.lane-repeated{position:absolute;width:1px;height:1px;overflow:hidden;clip-path:inset(50%)}
@container (min-width:720px){
.may-widen{grid-template-columns:28px repeat(var(--columns),minmax(0,1fr))}
.may-widen .lane-event{grid-column:var(--at);margin-inline:18px 14px}
}
`;
