import type { ComponentChildren, VNode } from 'preact';
import type { Navigation, Snapshot } from './navigation.ts';

export interface PanelProps {
  readonly navigation: Navigation;
  readonly snapshot: Snapshot;
}

interface FrameProps {
  readonly title: string;
  readonly tools?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Panel({ title, tools, children }: FrameProps): VNode {
  return (
    <section class="panel" id={title.toLowerCase()} aria-label={title}>
      <div class="panel-head">
        <h2>{title}</h2>
        {tools}
      </div>
      {children}
    </section>
  );
}
