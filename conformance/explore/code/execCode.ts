// A program in any language (`--exec`) beside the model.

import type { Picks } from '../../engine/picks.ts';
import type { Adapter } from '../../replay/exec/adapter.ts';
import { PickedLabels } from '../../replay/exec/pickedLabels.ts';
import { Replies } from '../../replay/exec/replies.ts';
import { StateShape } from '../../replay/exec/stateShape.ts';
import { modelValuesIn } from '../../replay/modelTraces.ts';
import { withPicked } from '../../spec/parameterNames.ts';
import type { ModelSignature } from '../model/codeSide.ts';
import { Comparison } from './comparison.ts';
import { type Picker, RunningCode } from './runningCode.ts';

export function execCode(
  adapter: Adapter,
  signature: ModelSignature,
): Pick<RunningCode, 'running' | 'at' | 'steps' | 'close'> {
  const { binding, picks } = adapter;
  const comparison = new Comparison(binding, signature);
  const modelValues = modelValuesIn({ facts: signature, values: comparison.values, labels: [] });
  const visible = signature.variables.filter((name) => !binding.hidden?.includes(name));
  const replies = new Replies(new StateShape(new Set(modelValues)), visible);
  adapter.decodeWith(replies);
  const code = new RunningCode(
    binding,
    comparison,
    picks ? { picker: pickerOf(picks, comparison) } : {},
  );
  return {
    running: code.running,
    at(node) {
      // JSON does not distinguish sets from sequences: the model's states so far decide.
      for (const [name, value] of Object.entries(comparison.parsed(node.state)))
        replies.learn(name, value);
      return code.at(node);
    },
    steps: (node, calls) => code.steps(node, calls),
    close: () => code.close(),
  };
}

function pickerOf(picks: Picks, comparison: Comparison): Picker {
  const { values, signature } = comparison;
  const picked = new PickedLabels(picks, values, signature.variables);
  return {
    parameterNames: withPicked(signature.parameterNames, picks.names),
    labels(base, node) {
      if (!picked.isPicking(base)) return [base];
      const wanted = comparison.modelRow(node).join();
      const all = picked.completions(base, comparison.modelRow(node.parent!));
      const explaining = all.find(({ rows }) => rows.some((row) => row.join() === wanted));
      // No value explains a step that only the code takes.
      return (explaining ? [explaining] : all).map(({ label }) => label);
    },
    offers(offer, node) {
      if (!picked.isPicking(offer.label)) return [offer];
      return picked
        .completions(offer.label, comparison.modelRow(node))
        .map(({ label, rows }) => ({ label, isEnabled: rows.length > 0 }));
    },
  };
}
