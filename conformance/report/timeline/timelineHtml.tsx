/**
 * Renders a timeline as a self-contained page. It is prerendered, so it can be read without
 * scripts.
 */
import type { VNode } from 'preact';
import { renderToString } from 'preact-render-to-string';
import { plainVerdict } from '../../results/verify/protocolChecks.ts';
import { browserScript } from '../viewer/browserScript.ts';
import { JsonData, pageShell } from '../viewer/pageShell.tsx';
import { toColumns } from '../../checks/linearize/columns.ts';
import type { HistoryResult } from '../../checks/linearize/linearizability.ts';
import type { Operation } from '../../project/binding/operation.ts';
import { runSync } from '../../checks/linearize/coroutine.ts';
import { prefixLines } from '../text/historyText.ts';
import { standaloneStyle, timelineStyle } from './style.ts';
import { Timeline } from './timeline.tsx';
import {
  timelineData,
  timelineView,
  type TimelineOptions,
} from '../../checks/linearize/timelineData.ts';
import type { HistoryView } from '../../results/history/evidence.ts';

/** Renders a history and its result as a self-contained, interactive HTML timeline. */
export function timelineHtml(
  history: readonly Operation[],
  result: HistoryResult,
  options: TimelineOptions,
): string {
  return timelinePage(timelineView(history, result, options));
}

function Picture({ timeline, longestPrefix, command }: HistoryView): VNode {
  return (
    <div class="tl">
      <div>{timeline && <Timeline data={timeline} />}</div>
      {longestPrefix && (
        <details>
          <summary>Longest legal prefix, as text</summary>
          <pre>{prefixLines(longestPrefix).join('\n')}</pre>
        </details>
      )}
      {command !== undefined && (
        <p>
          To repeat: <code>{command}</code>
        </p>
      )}
    </div>
  );
}

export function timelinePage(view: HistoryView): string {
  const { title, verdict, reason, timeline } = view;
  const heading = `${title}: ${plainVerdict(verdict)}`;
  const body = (
    <>
      <header>
        <h1>{heading}</h1>
        {reason !== undefined && <p>{reason}</p>}
      </header>
      <main>
        <Picture {...view} />
        <JsonData value={timeline} />
      </main>
    </>
  );
  const styles = [standaloneStyle, timelineStyle];
  return pageShell({ title: heading, styles, scripts: [browserScript('timeline')], body });
}

/** Renders only the chart, for a page that includes the timeline's style and script. */
export function compactTimeline(
  history: readonly Operation[],
  result: HistoryResult,
  { width, ...options }: Pick<TimelineOptions, 'model' | 'describe'> & { readonly width: number },
): string {
  const data = runSync(timelineData(toColumns(history), result, options));
  return renderToString(
    <>
      <div class="tl tl-compact">
        <div>
          <Timeline data={data} staticWidth={width} isCompact />
        </div>
      </div>
      <JsonData value={data} />
    </>,
  );
}

/** What a report embeds: the prerendered HTML, and the JSON that makes it interactive. */
export function embeddedTimeline(view: HistoryView): { picture: string; data: string } {
  return {
    picture: renderToString(<Picture {...view} />),
    data: renderToString(<JsonData value={view.timeline} />),
  };
}
