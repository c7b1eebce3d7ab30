/**
 * Renders a timeline as a self-contained page. It is prerendered, so it can be read without
 * scripts.
 */
import { renderToString } from 'preact-render-to-string';
import { plainVerdict } from '../../../results/verify/protocolChecks.ts';
import { browserScript } from '../../../report/viewer/browserScript.ts';
import { JsonData, pageShell } from '../../../report/viewer/pageShell.tsx';
import { toColumns } from '../columns.ts';
import type { HistoryResult } from '../linearizability.ts';
import type { Model } from '../model.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { runSync } from '../coroutine.ts';
import { describerFor } from '../explain/explainViolation.ts';
import { prefixLines } from '../../../report/text/historyText.ts';
import type { Describe } from '../explain/shortcutViolation.ts';
import type { Band, TimelineData } from '../../../report/timeline/data.ts';
import { standaloneStyle, timelineStyle } from '../../../report/timeline/style.ts';
import { Timeline } from '../../../report/timeline/timeline.tsx';
import { timelineData } from './timelineData.ts';

/** Options for {@link timelineHtml}. */
export interface TimelineOptions {
  readonly title: string;
  readonly bands?: readonly Band[];
  /** The unit of the history's times, such as `ms`, for the label of the axis. */
  readonly timeUnit?: string | undefined;
  /** Formats an operation. */
  readonly describe?: Describe;
  /** The command that repeats the check. */
  readonly command?: string;
  /** The model of a linearizability check. Adds linearization points and states. */
  readonly model?: Model;
}

/** Renders a history and its result as a self-contained, interactive HTML timeline. */
export function timelineHtml(
  history: readonly Operation[],
  result: HistoryResult,
  options: TimelineOptions,
): string {
  const { model, describe = model?.describe && describerFor(model) } = options;
  const input = model === undefined ? history : toColumns(history);
  const data = runSync(timelineData(input, result, { ...options, describe }));
  return timelinePage(data, result, options);
}

export function timelinePage(
  data: TimelineData,
  { verdict, reason, longestPrefix }: HistoryResult,
  { title, command }: TimelineOptions,
): string {
  const heading = `${title}: ${plainVerdict(verdict)}`;
  const body = (
    <>
      <header>
        <h1>{heading}</h1>
        {reason !== undefined && <p>{reason}</p>}
      </header>
      <main>
        <div class="tl">
          <div>
            <Timeline data={data} />
          </div>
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
        <JsonData value={data} />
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
  {
    width,
    ...options
  }: Pick<TimelineOptions, 'model' | 'describe' | 'timeUnit'> & { readonly width: number },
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

/**
 * Splits a timeline page into the parts that a report embeds: the prerendered HTML (`picture`), and
 * the JSON that makes it interactive (`data`). Searching for tags is safe because `<` is escaped in
 * all text and data.
 */
export function embeddedTimeline(page: string): { picture: string; data: string } {
  const main = page.slice(page.indexOf('<main>') + '<main>'.length, page.indexOf('</main>'));
  const split = main.indexOf('<script');
  return { picture: main.slice(0, split), data: main.slice(split) };
}
