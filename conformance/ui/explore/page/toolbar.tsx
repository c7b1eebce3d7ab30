/** The page's header, its dialogs and the keyboard shortcuts. */
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { isShortcut, moveByKey, Stepper } from '../../../report/viewer/stepper.tsx';
import { messageOf } from '../api.ts';
import type { PanelProps } from './panel.tsx';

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
        {overview.scenarios.some((_, index) => index !== branch.route.scenario) && (
          <select
            aria-label="Scenario"
            value={branch.route.scenario ?? ''}
            onChange={({ currentTarget }) => navigation.openScenario(Number(currentTarget.value))}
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

interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** A modal dialog. The browser confines the focus to it, and restores the focus afterwards. */
function Dialog({ title, onClose, children }: DialogProps): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current!.showModal(), []);
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose}>
      <h2>{title}</h2>
      {children}
      <button type="button" class="close" onClick={() => dialog.current!.close()}>
        Close
      </button>
    </dialog>
  );
}

const extensions = { itf: '.itf.json', vitest: '.test.ts' };
type Format = keyof typeof extensions;

function download(file: string, text: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text], { type: 'application/octet-stream' }));
  link.download = file;
  link.click();
  URL.revokeObjectURL(link.href);
}

/** Saves the path up to the current step: in the project, or as a download from an offline page. */
function SaveForm({ navigation, snapshot: { overview, node, current } }: PanelProps): VNode {
  const [format, setFormat] = useState<Format>('itf');
  const [file, setFile] = useState(
    `${/\w+/.exec(overview.title)?.[0] ?? 'trace'}${extensions.itf}`,
  );
  const [outcome, setOutcome] = useState<VNode>();
  const changeFormat = (next: Format): void => {
    setFile(file.replace(extensions[format], extensions[next]));
    setFormat(next);
  };
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    try {
      const saved = await navigation.api.save({ node, format, file });
      if (saved.text !== undefined) download(saved.file, saved.text);
      setOutcome(<p class="good">Saved {saved.file}</p>);
    } catch (error) {
      setOutcome(<p class="bad">{messageOf(error)}</p>);
    }
  };
  if (current < 0) return <p>Choose an initial state first.</p>;
  return (
    <form onSubmit={(event) => void save(event)}>
      <label>
        {overview.isOffline ? 'File' : 'File in the project'}
        <input
          required
          spellcheck={false}
          value={file}
          onInput={({ currentTarget }) => setFile(currentTarget.value)}
        />
      </label>
      <label>
        Format
        <select
          value={format}
          onChange={({ currentTarget }) => changeFormat(currentTarget.value as Format)}
        >
          <option value="itf">ITF trace</option>
          {!overview.isOffline && <option value="vitest">Vitest regression test</option>}
        </select>
      </label>
      <button class="primary">Save up to step {current + 1}</button>
      <div role="status">{outcome}</div>
    </form>
  );
}
