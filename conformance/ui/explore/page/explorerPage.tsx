// The explorer's page: the toolbar, the error banners and the layout of the panels.

import type { VNode } from 'preact';
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { ExplorerApi } from '../api.ts';
import { ActionsPanel } from './actionsPanel.tsx';
import { Navigation, type NavigationState } from './navigation.ts';
import type { PanelProps } from './panel.tsx';
import { SchedulePanel } from './schedulePanel.tsx';
import { SearchPanel } from './searchPanel.tsx';
import { SourcePanel, type Subject } from './sourcePanel.tsx';
import { sourceLines } from '../spanText.ts';
import { InvariantsPanel, StatePanel } from './statePanel.tsx';
import { Toolbar } from './toolbar.tsx';
import { TracePanel } from './tracePanel.tsx';

function Workspace(props: PanelProps): VNode {
  const { snapshot } = props;
  const { overview, branch, current, node, view } = snapshot;
  const modules = useMemo(
    () =>
      new Map(Object.entries(overview.sources).map(([name, text]) => [name, sourceLines(text)])),
    [overview.revision],
  );
  const [inspected, setInspected] = useState<{ subject: Subject; node: number }>();
  const shownNode = useRef(node);
  shownNode.current = node;
  const inspect = useCallback(
    (subject: Subject) => setInspected({ subject, node: shownNode.current }),
    [],
  );
  // A selected guard stays selected when the user moves to another step. Any other selection ends
  // there, and the source panel then follows the current step.
  const subject =
    inspected?.node === node || inspected?.subject.guard ? inspected.subject : undefined;
  useLayoutEffect(() => {
    document.title = `${overview.title} · bisim explore`;
  }, [overview.title]);
  // Moving the focus changes only the source, so the other panels are not rendered again.
  const { actions, trace, state } = useMemo(
    () => ({
      actions: <ActionsPanel {...props} modules={modules} onInspect={inspect} />,
      trace: <TracePanel {...props} />,
      state: <StatePanel snapshot={snapshot} />,
    }),
    [snapshot],
  );
  const definitions = useMemo(
    () => (
      <datalist id="definitions">
        {overview.definitions.map((name) => (
          <option value={name} />
        ))}
      </datalist>
    ),
    [overview.definitions],
  );
  return (
    <main>
      <div class="column">{actions}</div>
      <div class="column">
        {trace}
        <SourcePanel
          modules={modules}
          view={view}
          subject={subject}
          falseGuards={branch.steps[current]?.falseGuards}
        />
      </div>
      <div class="column">
        {state}
        <InvariantsPanel invariants={view.invariants} onInspect={inspect} />
        <SearchPanel {...props} />
      </div>
      {definitions}
    </main>
  );
}

export function Banner({ title, text }: { readonly title: string; readonly text: string }): VNode {
  return (
    <div class="banner bad" role="alert" tabIndex={0}>
      <strong>{title}</strong>
      <pre>{text}</pre>
    </div>
  );
}

interface DescriptionProps {
  /** A scenario's description. Its first line is its heading. */
  readonly text: string;
  /** Whether the state panel shows the failure, so that the heading would repeat it. */
  readonly isAtFailure: boolean;
}

function Description({ text, isAtFailure }: DescriptionProps): VNode {
  const [summary = '', ...rest] = text.trim().split('\n');
  if (rest.length === 0)
    return (
      <p class="banner muted" tabIndex={0}>
        {summary}
      </p>
    );
  return (
    <details class="banner">
      <summary>{isAtFailure ? 'The saved failure in full' : summary}</summary>
      <pre>{isAtFailure ? text : rest.join('\n')}</pre>
    </details>
  );
}

export function ExplorerPage({ api }: { readonly api: ExplorerApi }): VNode {
  const [{ snapshot, error, isBusy, isDisconnected }, setState] = useState<NavigationState>({});
  const navigation = useMemo(() => new Navigation(api, setState), [api]);
  useEffect(() => {
    const openUrl = (): void => navigation.open();
    openUrl();
    void navigation.watch();
    window.addEventListener('popstate', openUrl);
    return () => window.removeEventListener('popstate', openUrl);
  }, [navigation]);
  const workspace = useMemo(
    () => snapshot && <Workspace navigation={navigation} snapshot={snapshot} />,
    [snapshot],
  );
  const index = snapshot?.branch.route.scenario ?? -1;
  const { description = '', schedule } = snapshot?.overview.scenarios[index] ?? {};
  const { isSavedFailure = false } = snapshot?.branch.steps[snapshot.current] ?? {};
  return (
    <div class="explorer">
      <div class="busy" hidden={!isBusy} />
      {snapshot && <Toolbar navigation={navigation} snapshot={snapshot} />}
      {isDisconnected && (
        <Banner
          title="The server does not answer."
          text="Run bisim explore again. To keep this path, append this URL's #fragment to the new one."
        />
      )}
      {snapshot?.overview.error !== undefined && (
        <Banner
          title="Reload failed. Showing the last version that loaded."
          text={snapshot.overview.error}
        />
      )}
      {error !== undefined && <Banner title="The request failed." text={error} />}
      {description && (
        <aside aria-label="Description">
          <Description text={description} isAtFailure={isSavedFailure} />
        </aside>
      )}
      {schedule && (
        <SchedulePanel
          key={`${index} ${snapshot!.overview.revision}`}
          api={api}
          index={index}
          schedule={schedule}
        />
      )}
      {workspace ?? (error === undefined && <p class="muted">Loading…</p>)}
    </div>
  );
}
