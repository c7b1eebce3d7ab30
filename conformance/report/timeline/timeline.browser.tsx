/** Replaces each prerendered timeline that is followed by its data with an interactive one. */
import { render } from 'preact';
import type { TimelineData } from '../../results/history/timeline.ts';
import { Timeline } from './timeline.tsx';

document.querySelectorAll('.tl + script[type="application/json"]').forEach((script) => {
  const root = script.previousElementSibling?.firstElementChild;
  if (!root) return;
  const data = JSON.parse(script.textContent) as TimelineData;
  const isCompact = root.matches('.tl-compact > *');
  root.replaceChildren();
  render(<Timeline data={data} container={root} isCompact={isCompact} />, root);
});
