/** Explains a deadlock of a PlusCal algorithm by the statement at which each process waits. */
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { Atom, exactly, Fcn, parseState, textOf } from '../../../tla/engine/entry/values.ts';
import { formatCfg } from '../../../tla/spec/cfg.ts';
import { readSpecBehaviour } from '../../../tla/spec/declarations.ts';
import type { SpecSource } from '../../../tla/spec/loadSpec.ts';
import type { ModelContext } from '../../../tla/spec/mistakes/modelContext.ts';
import { RecordableActions } from '../../../tla/spec/recordableActions.ts';
import { EngineSystem, recordableTable } from '../../../tla/transitions/engineSystem.ts';
import type { SearchResult } from '../searchResult.ts';

const listedProcessesMax = 8;

/** Undefined if the spec is not an algorithm with labels. */
export async function explainBlockedProcesses(
  { trace = [] }: SearchResult,
  source: SpecSource,
  { syntax, cfg, texts, cfgName }: ModelContext & { readonly cfgName: string },
): Promise<Diagnostic | undefined> {
  const last = trace.at(-1);
  if (last === undefined || syntax.named('pc')?.span.origin?.kind !== 'generated') return undefined;
  const model = { ...source, cfg, cfgText: formatCfg(cfg) };
  const actions = new RecordableActions(syntax, await readSpecBehaviour(model), model);
  const system = await EngineSystem.load(model, recordableTable(actions));
  const state = parseState(system.variables, last.unaliased ?? last.state);
  const pc = state[system.variables.indexOf('pc')]!;
  const processes =
    pc instanceof Fcn
      ? pc.domain.keys.map((id, i) => ({ id, label: pc.values[i]! }))
      : [{ id: undefined, label: pc }];
  const waiting = processes
    .flatMap(({ id, label }) =>
      label instanceof Atom && label.text !== 'Done' ? { id, label: label.text } : [],
    )
    .slice(0, listedProcessesMax)
    .map(({ id, label }) => {
      const args = new Map(id === undefined ? [] : [['self', exactly(id)] as const]);
      const [guard] = system.explain([state], { action: label, args })?.conjuncts ?? [];
      const who = id === undefined ? 'the algorithm' : `process ${textOf(id)}`;
      const reason = guard ? `, in line ${guard.line}: ${guard.text}` : '';
      return { guard, text: `${who} waits at the label ${label}${reason}` };
    });
  const { guard } = waiting.find((each) => each.guard !== undefined) ?? {};
  const range = guard && { ...guard, endColumn: guard.column + guard.text.length - 1 };
  const fix = `Correct the \`await\` or \`with\` that should let a process go on, or the statement that should make it true. If processes are meant to wait for ever here, add the line CHECK_DEADLOCK FALSE to ${cfgName}.`;
  const located = range && texts.module(range.file)?.error(range, 'no process can go on', fix);
  return located && { ...located, notes: waiting.map(({ text }) => text) };
}
