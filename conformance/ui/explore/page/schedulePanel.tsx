// Shows the schedule of a saved failure, and whether the code still fails under it.

import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ScheduleReport } from '../../../results/schemas/schedule.ts';
import { ScheduleLanes } from '../../../report/viewer/scheduleLanes.tsx';
import { afterInitialState } from '../../../report/viewer/diagramLayout.ts';
import { messageOf, type ExplorerApi, type Rerun } from '../api.ts';

interface SchedulePanelProps {
  readonly api: ExplorerApi;
  readonly index: number;
  readonly schedule: ScheduleReport;
}

const recorded = 'The lanes are a recording of the saved failure.';
const statuses = {
  running: { tone: '', label: 'rerunning…', text: recorded },
  recording: { tone: '', label: 'recording', text: `No code is attached. ${recorded}` },
  fails: { tone: 'bad', label: 'still fails', text: 'The schedule was rerun on the current code.' },
  passes: {
    tone: 'good',
    label: 'no longer fails',
    text: `The current code passed this schedule, and the other interleavings of its calls that were tried. ${recorded}`,
  },
  unknown: { tone: 'warn', label: 'could not be rerun', text: recorded },
};

/** The caller gives it a new key for each scenario and revision, which starts a new rerun. */
export function SchedulePanel({ api, index, schedule }: SchedulePanelProps): VNode {
  const [rerun, setRerun] = useState<Rerun>();
  useEffect(() => {
    api
      .rerun({ index })
      .then(setRerun, (error: unknown) => setRerun({ status: 'unknown', note: messageOf(error) }));
  }, [api, index]);
  const { tone, label, text } = statuses[rerun?.status ?? 'running'];
  return (
    <details id="schedule" open>
      <summary>
        <h2>Schedule</h2>{' '}
        <span role="status">
          <span class={`badge ${tone}`}>{label}</span> <span class="muted">{text}</span>
        </span>
      </summary>
      <div role="region" aria-label="Schedule" tabIndex={0}>
        {rerun?.note !== undefined && <p>{rerun.note}</p>}
        <ScheduleLanes schedule={afterInitialState(rerun?.schedule ?? schedule)} />
      </div>
    </details>
  );
}
