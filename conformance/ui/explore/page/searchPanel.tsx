/** Searches from the current state for a violation or a goal. */
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { QuotingText } from '../../../report/viewer/quotingText.tsx';
import { messageOf, type NodeId, type SearchResult } from '../api.ts';
import { pause } from './navigation.ts';
import { Panel, type PanelProps } from './panel.tsx';

interface Progress {
  readonly text: string;
  readonly tone: 'muted' | 'good' | 'warn' | 'bad';
  readonly note?: string | undefined;
  readonly isRunning?: boolean;
  /** A result is shown only on branches through this node. */
  readonly node?: NodeId;
}

function progressOf({ status, states, path }: SearchResult, goal: string, step: number): Progress {
  const scope = `${states.toLocaleString('en')} state${states === 1 ? '' : 's'} from step ${step}`;
  switch (status) {
    case 'running':
      return { text: `Searching: ${scope}…`, tone: 'muted', isRunning: true };
    case 'found':
      return {
        text: `Found ${goal || 'a violation'} at step ${step + (path?.steps.length ?? 0)} (${scope}).`,
        tone: goal ? 'good' : 'bad',
      };
    case 'exhausted':
      return {
        text: `${goal ? `No state satisfies ${goal}` : 'No violation found'}: searched all ${scope}.`,
        tone: 'muted',
      };
    case 'limit':
      return { text: `Inconclusive: searched only ${scope}.`, tone: 'warn' };
  }
}

export function SearchPanel({ navigation, snapshot }: PanelProps): VNode {
  const [draft, setDraft] = useState('');
  const [progress, setProgress] = useState<Progress>();
  /** The id of the latest search. Incrementing it abandons the running search. */
  const latestSearchId = useRef(0);
  const cancel = (): void => {
    latestSearchId.current += 1;
    setProgress((old) =>
      old?.isRunning ? { text: 'Cancelled: the search is incomplete.', tone: 'warn' } : undefined,
    );
  };
  // Clears the result when the spec is reloaded, because it no longer applies.
  useLayoutEffect(cancel, [snapshot.overview.revision]);

  const search = async (goal: string): Promise<void> => {
    const searchId = ++latestSearchId.current;
    const request = goal === '' ? { from: snapshot.node } : { from: snapshot.node, goal };
    let result: SearchResult = { status: 'running', states: 0 };
    try {
      while (latestSearchId.current === searchId) {
        const node = result.path?.steps.at(-1)?.node ?? snapshot.node;
        setProgress({ ...progressOf(result, goal, snapshot.current + 1), note: result.note, node });
        if (result.status === 'found' && result.path) navigation.append(snapshot, result.path);
        if (result.status !== 'running') return;
        // An offline search runs on the page's thread, which must draw and take input in between.
        await pause(0);
        result = await navigation.api.search(request);
      }
    } catch (error) {
      if (latestSearchId.current === searchId) setProgress({ text: messageOf(error), tone: 'bad' });
    }
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    if (progress?.isRunning) cancel();
    else void search(draft.trim());
  };
  const isOnBranch =
    !progress?.node || snapshot.branch.steps.some(({ node }) => node === progress.node);
  return (
    <Panel title="Search" tools={progress?.isRunning && <progress aria-label="Searching" />}>
      <form onSubmit={submit}>
        <input
          id="goal"
          aria-label="Goal"
          list="definitions"
          autocomplete="off"
          spellcheck={false}
          placeholder="Goal, or empty for a violation"
          value={draft}
          onInput={({ currentTarget }) => setDraft(currentTarget.value)}
        />
        <button class="primary">{progress?.isRunning ? 'Cancel' : 'Search from here'}</button>
      </form>
      <div role="status" aria-busy={progress?.isRunning === true}>
        {progress && (isOnBranch || progress.isRunning) && (
          <div class={`note ${progress.tone}`} tabIndex={0}>
            <QuotingText text={`${progress.text} ${progress.note ?? ''}`} />
          </div>
        )}
      </div>
    </Panel>
  );
}
