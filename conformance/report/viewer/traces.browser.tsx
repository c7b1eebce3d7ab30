/** Replaces each static trace of a report with the interactive viewer. */
import { render } from 'preact';
import { readPageData } from './pageData.ts';
import { TraceViewer, type TraceData } from './traceViewer.tsx';

for (const container of document.querySelectorAll('.behaviour .trace')) {
  container.replaceChildren();
  render(<TraceViewer {...readPageData<TraceData>(`${container.id}-data`)} />, container);
}
