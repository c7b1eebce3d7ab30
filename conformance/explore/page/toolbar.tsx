/** The page's header, its dialogs and the keyboard shortcuts. */
import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { isShortcut, moveByKey, Stepper } from '../../report/trace/stepper.tsx';
import { Dialog } from './dialog.tsx';
import type { PanelProps } from './panel.tsx';
import { SaveForm } from './saveForm.tsx';

interface Shortcut {
  readonly key: string;
  readonly description: string;
  /** Absent where a component handles the key. */
  readonly run?: () => void;
}

function focus(...selectors: string[]): void {
  selectors
    .map((selector) => document.querySelector<HTMLElement>(selector))
    .find(Boolean)
    ?.focus();
}

const focusActions = (): void => focus('.choice', '#actions .panel-body');

export function Toolbar({ navigation, snapshot }: PanelProps): VNode {
  const { overview, branches, branch, current } = snapshot;
  const [dialog, setDialog] = useState<'save' | 'help'>();
  const shortcuts: readonly Shortcut[] = [
    { key: '← →', description: 'Previous or next step' },
    { key: 'Home End', description: 'First or last step' },
    { key: '↑ ↓', description: 'Move within the actions or the trace' },
    { key: 'Enter', description: 'Take the focused step' },
    { key: 'a', description: 'Go to the enabled actions', run: focusActions },
    { key: 'd', description: 'Go to the disabled actions', run: () => focus('.guard') },
    { key: 't', description: 'Go to the trace', run: () => focus('#steps') },
    {
      key: 'b',
      description: 'Next branch',
      run: () => navigation.switchBranch((branches.indexOf(branch) + 1) % branches.length),
    },
    { key: '/', description: 'Filter variables', run: () => focus('.variable-filter input') },
    { key: 'e', description: 'Watch an expression', run: () => focus('#expression') },
    { key: 'g', description: 'Search from here', run: () => focus('#goal') },
    { key: 's', description: 'Save the path', run: () => setDialog('save') },
    { key: '?', description: 'Show this list', run: () => setDialog('help') },
    { key: 'Esc', description: 'Leave a field or dialog' },
  ];
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.key === 'Escape' && dialog === undefined) focusActions();
      moveByKey(event, navigation.move);
      const run = shortcuts.find(({ key }) => key === event.key)?.run;
      if (run === undefined || !isShortcut(event)) return;
      event.preventDefault();
      run();
    };
    document.addEventListener('keydown', onKey);
    return () => document.removeEventListener('keydown', onKey);
  });
  const closeDialog = (): void => setDialog(undefined);
  return (
    <header>
      <h1>
        <span class="muted">bisim explore</span> {overview.title}
      </h1>
      <Stepper current={current} first={-1} count={branch.steps.length} onMove={navigation.move} />
      <div class="tools">
        {overview.isOffline && <span class="badge">offline</span>}
        {overview.scenarios.length > 0 && (
          <select
            aria-label="Scenario"
            value={branch.route.scenario ?? ''}
            onChange={({ currentTarget }) => navigation.open(`#scenario=${currentTarget.value}`)}
          >
            <option value="" disabled hidden>
              No scenario
            </option>
            {overview.scenarios.map(({ title }, index) => (
              <option value={index}>{title}</option>
            ))}
          </select>
        )}
        <button type="button" onClick={() => setDialog('save')}>
          Save…
        </button>
        <button type="button" onClick={() => setDialog('help')}>
          Shortcuts <kbd>?</kbd>
        </button>
      </div>
      {dialog === 'save' && (
        <Dialog title="Save the path" onClose={closeDialog}>
          <SaveForm navigation={navigation} snapshot={snapshot} />
        </Dialog>
      )}
      {dialog === 'help' && (
        <Dialog title="Keyboard shortcuts" onClose={closeDialog}>
          <dl>
            {shortcuts.map(({ key, description }) => (
              <>
                <dt>
                  {key.split(' ').map((name) => (
                    <kbd>{name}</kbd>
                  ))}
                </dt>
                <dd>{description}</dd>
              </>
            ))}
          </dl>
        </Dialog>
      )}
    </header>
  );
}
