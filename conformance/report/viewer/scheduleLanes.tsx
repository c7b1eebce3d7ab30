/**
 * Draws a schedule, with time running down the page. It needs no script: the events are an ordered
 * list, and one CSS grid places them, the lanes' lines and the messages' arrows.
 *
 * With enough room each event is written in its lane. Otherwise, and wherever arrows would cross
 * the text, the lanes are drawn close together beside the events, as in the terminal.
 */
import type { VNode } from 'preact';
import { shorten } from '../../base/text/shorten.ts';
import { columnCount, laneSpans, type Lanes, type LaneSpan } from './scheduleLayout.ts';

const eventsMax = 500;
const textLengthMax = 2_000;
const wideColumnsMax = 4;
const colourCount = 6;
/** The kinds of event that are not the code's own doing, and the tone of their badges. */
const tones = new Map([
  ['fault', 'bad'],
  ['crash', 'bad'],
  ['time', 'warn'],
  ['delay', 'warn'],
]);

const colourOf = (lane: number): string => `--lane:var(--lane${lane % colourCount})`;
/** Grid lines count from 1, and the first column holds the step numbers. */
const gridColumn = ({ column }: LaneSpan): number => column + 2;

interface EventProps {
  readonly schedule: Lanes;
  readonly index: number;
  readonly span: LaneSpan;
}

function EventRow({ schedule: { lanes, events }, index, span }: EventProps): VNode {
  const { step, lane, shared = false, kind, text, result, source, from } = events[index]!;
  const previous = events[index - 1];
  const sender = from === undefined ? undefined : events[from];
  const isRepeated = lane === previous?.lane && previous.shared !== true;
  const tone = tones.get(kind);
  const isCode = kind === 'store' || kind === 'message' || result !== undefined;
  return (
    <li data-kind={kind} style={`grid-row:${index + 1};--at:${gridColumn(span)};${colourOf(lane)}`}>
      <span class="lane-step">{step === previous?.step ? '' : step}</span>
      {!shared && <span class="lane-dot" />}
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

interface ArrowProps {
  readonly rows: readonly [from: number, to: number];
  readonly columns: readonly [from: number, to: number];
}

/**
 * An arrow curves across the grid area between its two events. A straight one would pass through
 * the other receivers of a broadcast.
 */
function Arrow({ rows, columns: [from, to] }: ArrowProps): VNode {
  const area = [rows[0] + 1, Math.min(from, to), rows[1] + 1, Math.max(from, to)];
  const direction = from < to ? 'to-right' : from > to ? 'to-left' : 'to-self';
  return <span class={`lane-arrow ${direction}`} style={`grid-area:${area.join('/')}`} />;
}

export function ScheduleLanes({ schedule }: { readonly schedule: Lanes }): VNode {
  const events = schedule.events.slice(0, eventsMax);
  const spans = laneSpans(events);
  const columns = columnCount(spans);
  const columnOf = (event: number): number => gridColumn(spans.get(events[event]!.lane)!);
  const arrows = events.flatMap(({ from }, to) =>
    from === undefined
      ? []
      : [<Arrow rows={[from, to]} columns={[columnOf(from), columnOf(to)]} />],
  );
  const layout = arrows.length > 0 ? 'with-arrows' : columns <= wideColumnsMax ? 'may-widen' : '';
  const stepsBefore = (events[0]?.step ?? 0) - 1;
  const omittedCount = schedule.events.length - events.length;
  return (
    <div class="schedule-lanes">
      {stepsBefore > 1 && <div class="muted">After step {stepsBefore} of the trace:</div>}
      <div class={`lane-grid ${layout}`} style={`--columns:${columns}`}>
        {[...spans].map(([lane, span]) => (
          <span
            class="lane-line"
            style={`grid-area:${span.first + 1}/${gridColumn(span)}/${Math.min(span.last, events.length) + 1};${colourOf(lane)}`}
            hidden={span.first === span.last}
          />
        ))}
        {arrows}
        <ol aria-label="Events of the schedule, in order">
          {events.map(({ lane }, index) => (
            <EventRow schedule={schedule} index={index} span={spans.get(lane)!} />
          ))}
        </ol>
      </div>
      {omittedCount > 0 && (
        <div class="muted">{omittedCount} more events are listed in the JSON report.</div>
      )}
    </div>
  );
}

/** The centre of an event's dot is 6px right of its cell's corner, and 14px below it. */
export const scheduleStyle = `
.schedule-lanes{container-type:inline-size;position:relative;margin:8px 0;font-size:13px;line-height:20px;
--lane0:#2f57d0;--lane1:#9c36b5;--lane2:#0b7276;--lane3:#a34a00;--lane4:#4d6b00;--lane5:#b02a6b}
@media (prefers-color-scheme:dark){.schedule-lanes{--lane0:#8ba7ff;--lane1:#e0a0f5;--lane2:#5fd0d0;--lane3:#ffb070;--lane4:#b5d56a;--lane5:#ff9cc8}}
.lane-grid{--gap:18px;display:grid;grid-template-columns:28px repeat(var(--columns),min(var(--gap),45cqw/var(--columns))) minmax(0,1fr)}
.lane-grid.with-arrows{--gap:56px}
.lane-grid ol{display:contents}
.lane-grid li{display:grid;grid-column:1/-1;grid-template-columns:subgrid}
.lane-grid li>*{grid-row:1}
.lane-step{padding:4px 10px 0 0;text-align:right;color:var(--muted);font-variant-numeric:tabular-nums}
.lane-line{width:2px;margin:14px 0 -14px 5px;background:var(--lane);opacity:.55}
.lane-dot{grid-column:var(--at);z-index:1;width:10px;height:10px;margin:9px 0 0 1px;border:2px solid var(--lane);border-radius:50%;background:var(--lane)}
[data-kind=begin]>.lane-dot{background:var(--paper)}
[data-kind=return]>.lane-dot{border-radius:1px}
:is([data-kind=fault],[data-kind=crash])>.lane-dot{--lane:var(--bad);border-radius:0;rotate:45deg}
.lane-event{grid-column:-2;min-width:0;margin:1px 0;padding:3px 8px;border-radius:6px;overflow-wrap:anywhere}
:is([data-kind=store],[data-kind=fault])>.lane-event{background:var(--raised)}
.lane-event b{color:var(--lane);font-weight:600}
.lane-event code{font-size:12px;white-space:pre-wrap}
.lane-event .badge{font-size:11.5px}
.lane-event small{display:inline-block;color:var(--muted);font-size:12px}
.lane-result{font-weight:600;margin-inline:2px 6px}
.lane-repeated{position:absolute;width:1px;height:1px;overflow:hidden;clip-path:inset(50%)}
.lane-arrow{position:relative;translate:6px 14px;border:solid var(--muted)}
.lane-arrow::after{content:'';position:absolute;bottom:-4px;border:4px solid transparent}
.lane-arrow.to-right{border-width:0 0 1px 1px;border-bottom-left-radius:100%}
.lane-arrow.to-right::after{right:1px;border-left:7px solid var(--muted)}
.lane-arrow.to-left{border-width:0 1px 1px 0;border-bottom-right-radius:100%}
.lane-arrow.to-self{width:22px;border-width:1px 1px 1px 0;border-radius:0 12px 12px 0}
.lane-arrow:not(.to-right)::after{left:1px;border-right:7px solid var(--muted)}
@container (min-width:720px){
.may-widen{grid-template-columns:28px repeat(var(--columns),minmax(0,1fr))}
.may-widen .lane-event{grid-column:var(--at);margin-inline:18px 14px}
}
`;
