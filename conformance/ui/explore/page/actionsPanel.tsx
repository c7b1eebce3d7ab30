/**
 * The panel that lists the steps that can be taken from the current state, and why the other
 * actions are disabled.
 */
import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { QuotingText } from '../../../report/viewer/quotingText.tsx';
import { argumentText } from '../../../report/viewer/traceList.tsx';
import { Change } from '../../../report/viewer/value.tsx';
import type { ActionStatus, FalseGuard, Successor } from '../api.ts';
import { pageSize } from './navigation.ts';
import { Panel, type PanelProps } from './panel.tsx';
import { spanKey, type Modules, type Subject } from './sourcePanel.tsx';
import { guardText } from '../spanText.ts';

const shownChangesMax = 2;

interface ActionsProps extends PanelProps {
  readonly modules: Modules;
  readonly onInspect: (subject: Subject) => void;
}

type ActionProps = ActionsProps & { readonly action: ActionStatus };

const errorNote = (text: string): VNode => (
  <div class="error bad">
    <QuotingText text={text} />
  </div>
);

function Choices({
  navigation,
  snapshot,
  items,
  isNamed,
}: PanelProps & { readonly items: readonly Successor[]; readonly isNamed?: boolean }): VNode {
  const next = snapshot.branch.steps[snapshot.current + 1]?.key;
  const titles = items.map(({ action, args }) =>
    isNamed ? `${action} ${argumentText(args)}` : argumentText(args),
  );
  const effects = items.map(({ changes = [] }) => changes.map((change) => JSON.stringify(change)));
  const renderChoice = (
    { key, label, changed, changes = [], received = [] }: Successor,
    index: number,
  ): VNode => {
    // Steps with equal arguments differ only in their effects, so those differences are all shown.
    const sameTitleEffects = effects.filter((_, other) => titles[other] === titles[index]);
    const distinguishingChanges = changes.filter(
      (_, at) => !sameTitleEffects.every((effect) => effect.includes(effects[index]![at]!)),
    );
    const shownChanges =
      distinguishingChanges.length > 0
        ? distinguishingChanges.slice(0, pageSize)
        : changes.slice(0, shownChangesMax);
    const summary =
      snapshot.current < 0 ? 'Initial state' : changed.join(', ') || 'Changes nothing';
    return (
      <button
        type="button"
        key={`${snapshot.node} ${key}`}
        class={sameTitleEffects.length > 1 ? 'choice ambiguous' : 'choice'}
        tabIndex={-1}
        // The second click of a double click would land on a choice of the next state.
        onClick={({ detail: clickCount }) => clickCount < 2 && navigation.take(snapshot.node, key)}
      >
        {key === next && <span class="badge">next</span>}
        <code class="arguments">{titles[index]}</code>
        {sameTitleEffects.length > 1 &&
          received.map((text) => (
            <code class="change">
              <span class="muted">receives</span> {text}
            </code>
          ))}
        {shownChanges.map((change) => (
          <Change change={change} />
        ))}
        {shownChanges.length === 0 && <span class="muted">{label ?? summary}</span>}
        {shownChanges.length < changes.length && (
          <span class="rest muted">+{changes.length - shownChanges.length}</span>
        )}
      </button>
    );
  };
  return <>{items.map(renderChoice)}</>;
}

function EnabledAction({ navigation, snapshot, onInspect, action }: ActionProps): VNode {
  const { name } = action;
  const { items, offset, hasMore, error = action.error } = snapshot.successors.get(name)!;
  const end = offset + items.length;
  const pager = (label: string, to: number): VNode => (
    <button type="button" class="link" tabIndex={-1} onClick={() => navigation.turnPage(name, to)}>
      {label}
    </button>
  );
  return (
    <div class="enabled" role="group" aria-label={name} onFocusIn={() => onInspect({ name })}>
      <h3 onClick={() => onInspect({ name })}>
        {name}{' '}
        <span class="muted">
          {offset > 0 && `${offset + 1}–`}
          {end}
          {hasMore && '+'}
        </span>
      </h3>
      <Choices navigation={navigation} snapshot={snapshot} items={items} />
      {error !== undefined && errorNote(error)}
      <div class="pager">
        {offset > 0 && pager('Previous page', Math.max(0, offset - pageSize))}
        {hasMore && (end < pageSize ? pager('Show more', 0) : pager('Next page', end))}
      </div>
    </div>
  );
}

/** Memoized, because most steps leave most guards unchanged. */
function DisabledAction(props: ActionProps): VNode {
  return useMemo(
    () => falseGuardList(props),
    [props.modules, props.onInspect, JSON.stringify(props.action)],
  );
}

function falseGuardList({
  modules,
  onInspect,
  action: { name, falseGuards, error },
}: ActionProps): VNode {
  const bySpan = Map.groupBy(falseGuards, ({ span }) => spanKey(span));
  const renderGuard = (guards: readonly FalseGuard[]): VNode => {
    const { span } = guards[0]!;
    const inspect = (): void => onInspect({ name, guard: span });
    const argumentLists = [...new Set(guards.map(({ args }) => argumentText(args)))]
      .filter(Boolean)
      .join('; ');
    return (
      <button type="button" class="guard" tabIndex={-1} onFocus={inspect} onClick={inspect}>
        <code>{guardText(modules.get(span.module) ?? [], span)}</code>
        {argumentLists !== '' && <code class="cases muted">for {argumentLists}</code>}
      </button>
    );
  };
  return (
    <div class="disabled" role="group" aria-label={name}>
      <h3 onClick={() => onInspect({ name })}>{name}</h3>
      {[...bySpan.values()].map(renderGuard)}
      {error !== undefined && errorNote(error)}
    </div>
  );
}

/** The list is one tab stop; the arrow keys move within it. */
function moveFocus(event: KeyboardEvent, list: HTMLElement): void {
  if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return;
  event.preventDefault();
  const buttons = [...list.querySelectorAll('button')];
  const index = buttons.indexOf(event.target as HTMLButtonElement);
  buttons
    .at(event.key === 'ArrowDown' ? (index + 1) % buttons.length : Math.max(index, 0) - 1)
    ?.focus();
}

/** Focuses the branch's next step, or else the action used last, or else the first possible step. */
function restoreFocus(list: HTMLElement, group: Element | null): void {
  const next = list.querySelector<HTMLElement>('.choice:has(.badge)');
  const firstOfSameAction = group?.isConnected ? group.querySelector<HTMLElement>('.choice') : null;
  (next ?? firstOfSameAction ?? list.querySelector<HTMLElement>('.choice') ?? list).focus();
}

export function ActionsPanel(props: ActionsProps): VNode {
  const { navigation, snapshot } = props;
  const { actions, codeOnly, unchecked } = snapshot.view;
  const enabled = actions.filter(({ isEnabled }) => isEnabled);
  const failed = actions.filter(({ isEnabled, error }) => !isEnabled && error !== undefined);
  const disabled = actions.filter(({ isEnabled, error }) => !isEnabled && error === undefined);
  const list = useRef<HTMLDivElement>(null);
  // Read before rendering removes the focused button.
  const focused = list.current?.contains(document.activeElement) ? document.activeElement : null;
  const group = focused?.closest('[role=group]') ?? null;
  useLayoutEffect(() => {
    if (focused && (!focused.isConnected || focused === list.current))
      restoreFocus(list.current!, group);
  }, [snapshot]);
  return (
    <Panel
      title="Actions"
      tools={
        <span class="muted" hidden={actions.length === 0}>
          {enabled.length} of {actions.length} enabled
        </span>
      }
    >
      <div
        class="panel-body"
        tabIndex={0}
        ref={list}
        onKeyDown={(event) => moveFocus(event, event.currentTarget)}
      >
        {unchecked && <p class="warn">{unchecked}</p>}
        {codeOnly.length > 0 && (
          <div role="group" aria-label="Only in the code">
            <h3 class="bad">The code allows, the spec forbids</h3>
            <Choices navigation={navigation} snapshot={snapshot} items={codeOnly} isNamed />
          </div>
        )}
        {enabled.map((action) => (
          <EnabledAction key={action.name} {...props} action={action} />
        ))}
        {actions.length > 0 && enabled.length + failed.length === 0 && (
          <p class="warn">No action is enabled here.</p>
        )}
        {failed.length > 0 && <p class="divider">Could not be evaluated</p>}
        {failed.map((action) => (
          <DisabledAction key={action.name} {...props} action={action} />
        ))}
        {disabled.length > 0 && <p class="divider">Disabled, with the false guards</p>}
        {disabled.map((action) => (
          <DisabledAction key={action.name} {...props} action={action} />
        ))}
      </div>
    </Panel>
  );
}
