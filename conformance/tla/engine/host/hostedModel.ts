// Compiles a model that runs with a host (which gives the spec files, environment variables and
// TLCGet), and formats the counterexamples that its check finds.

import type { Trace } from '../../graph/traces/simulation.ts';
import { parseCfg, type Cfg } from '../../spec/cfg.ts';
import { loadSyntax } from '../../spec/loadSpec.ts';
import type { ParameterNames } from '../../spec/parameterNames.ts';
import { readSources, type TextAt } from '../../spec/sourceText.ts';
import type { SpecSyntax } from '../../spec/syntax.ts';
import type { TlcTraceStep } from '../../tlc/result.ts';
import { ValueTable } from '../../value/table.ts';
import type { ModelSource } from '../loadProgram.ts';
import { instantiateCode, type CompiledCode, type Program, type State } from '../program.ts';
import { orderRules, readProgram } from '../readProgram.ts';
import { shouldFallBackToTlc, EvaluationError } from '../errors.ts';
import { parseState, textOf, toTla } from '../tlaValues.ts';
import { budgetOf, withinBudget } from '../value/budget.ts';
import { asFunction } from '../value/functions.ts';
import { isRecord, type Atom, type Value } from '../value/value.ts';
import { ValueIds } from '../valueIds.ts';
import { writeAlias } from '../write.ts';
import { checkCfg } from './checkCfg.ts';
import { Host, type HostOptions } from './host.ts';
import type { SimulatedStep } from './hostedSearch.ts';
import { hostOperators } from './operators.ts';

export type Functions = ReturnType<typeof instantiateCode>['functions'];

const presentationLimits = { timeoutMs: 20_000, memoryMb: 1_024 };

export class HostedModel {
  private constructor(
    readonly source: ModelSource,
    readonly syntax: SpecSyntax,
    readonly host: Host,
  ) {}

  static async load(source: ModelSource, options: HostOptions): Promise<HostedModel> {
    const syntax = await loadSyntax(source);
    const host = new Host(options, await orderRules(source));
    const call = (name: string, ...operands: Value[]): Value =>
      hostOperators[name]!(host, ...operands);
    const { order, logs } = host;
    return new HostedModel(
      { ...source, host: { order, call, runtime: logs.runtime } },
      syntax,
      host,
    );
  }

  get cfg(): Cfg {
    return parseCfg(this.source.cfgText);
  }

  sources(): Promise<TextAt> {
    return readSources({ ...this.source, names: this.syntax.modules });
  }

  /** Starts further code of this model. A search in it stores each state that it finds in `next`. */
  instantiate(code: CompiledCode, next: Value[] = [], overrides = {}): Functions {
    const host = { ...this.source.host!, runtime: overrides };
    return instantiateCode(code, { order: this.host.order, host, next }).functions;
  }

  /** Runs `evaluate` as the search would when it reaches the last of the states. */
  evaluateAt(variables: readonly string[], states: readonly State[], evaluate: () => void): void {
    this.host.presentStep(variables, states.length - 1, () => states);
    withinBudget(budgetOf(presentationLimits), evaluate);
  }

  /** With `withStepCheck`, the program can also find the action that allows a given step. */
  async program(withStepCheck = false): Promise<Program> {
    checkCfg(this.cfg, this.syntax);
    return (await readProgram({ ...this.source, withStepCheck }, this.syntax)).program;
  }

  /**
   * Formats a counterexample's states as trace steps. The search does not record actions, so each
   * step is checked against Next to find its action. Steps stay unnamed if that check fails.
   */
  async steps(variables: readonly string[], states: readonly State[]): Promise<TlcTraceStep[]> {
    const texts = new Map<Value, string>();
    const text = (value: Value): string =>
      texts.get(value) ?? texts.set(value, textOf(value)).get(value)!;
    const steps = states.map((state): TlcTraceStep => ({
      state: Object.fromEntries(variables.map((name, i) => [name, text(state[i]!)])),
    }));
    if (states.length < 2) return steps;
    try {
      const stepChecker = await this.program(true);
      this.#mapStates(variables, states, (state, i) => {
        const [next, step] = [states[i + 1], steps[i + 1]];
        const matchingAction = next && stepChecker.judge(state, next);
        if (step && matchingAction)
          steps[i + 1] = {
            ...step,
            action: matchingAction.action,
            args: matchingAction.args.map(text),
          };
      });
    } catch (error) {
      if (!shouldFallBackToTlc(error)) throw error;
    }
    return steps;
  }

  /** Converts simulated behaviours to traces. Their steps get arguments as in `steps`. */
  async traces(
    behaviours: readonly (readonly SimulatedStep[])[],
  ): Promise<{ traces: Trace[]; parameterNames: ParameterNames }> {
    const stepChecker = await this.program(true);
    const { variables } = stepChecker;
    const values = new ValueTable();
    const ids = new ValueIds(values);
    const traces = behaviours.map((steps): Trace => {
      const states = steps.map(({ state }) => state);
      const labels = this.#mapStates(variables, states.slice(0, -1), (state, i) => {
        const { action = 'Next', state: next } = steps[i + 1]!;
        try {
          // Several actions may allow the step, so the one that took it is tried first.
          const allowed = stepChecker.judge(state, next, action) ?? stepChecker.judge(state, next);
          return { action: allowed?.action ?? action, args: allowed?.args.map(toTla) ?? [] };
        } catch (error) {
          if (!shouldFallBackToTlc(error)) throw error;
          return { action, args: [] };
        }
      });
      const rows = Int32Array.from(states.flat(), (value) => ids.idOf(value));
      return { variables, values, length: states.length, states: rows, labels };
    });
    const names = [...stepChecker.judgeableActions].map((action) => {
      const definition = this.syntax.named(action);
      return [action, definition ? this.syntax.parameters(definition) : []] as const;
    });
    return { traces, parameterNames: Object.fromEntries(names) };
  }

  /**
   * Applies the cfg's ALIAS, an expression that is shown in place of each state. As in TLC, a state
   * in which the ALIAS cannot be evaluated is shown unchanged.
   */
  applyAlias(steps: readonly TlcTraceStep[], onError: (message: string) => void): TlcTraceStep[] {
    const compiled = writeAlias(this.syntax, this.cfg);
    const functions = this.instantiate(compiled);
    const states = steps.map(({ state }) => parseState(compiled.variables, state));
    return this.#mapStates(compiled.variables, states, (state, i) => {
      try {
        functions['setStep']!(state, states[i + 1] ?? state);
        const record = asFunction(functions['alias']!() as Value);
        if (!isRecord(record.domain)) throw new EvaluationError('its value is not a record');
        const fields = record.domain.set
          .ordered(this.host.order)
          .map((key) => [(key as Atom).text, textOf(record.apply(key))] as const);
        return { ...steps[i], state: Object.fromEntries(fields), unaliased: steps[i]!.state };
      } catch (error) {
        if (!(error instanceof EvaluationError)) throw error;
        onError(`in state ${i + 1}: ${error.message}`);
        return steps[i]!;
      }
    });
  }

  #mapStates<T>(
    variables: readonly string[],
    states: readonly State[],
    visit: (state: State, index: number) => T,
  ): T[] {
    return withinBudget(budgetOf(presentationLimits), () =>
      states.map((state, i) => {
        this.host.presentStep(variables, i + 1, () => states);
        return visit(state, i);
      }),
    );
  }
}
