/**
 * The package entry `bisim/vitest`: a test suite generated from a binding, matchers for single
 * expectations, and the plugin for watch mode. Importing it registers the matchers.
 */
import { acceptMainContextInstances } from './base/userCode/sandbox.ts';
import type { AnyBinding, AnyRunningBinding } from './project/binding/loadBinding.ts';
import type { HistoryForm } from './checks/linearize/file/form.ts';
import type { Model as HistoryModel } from './checks/linearize/model.ts';
import type { StepOracle } from './checks/validate/oracle.ts';
import { keepParser } from './tla/tlc/resident/residentParser.ts';
import type { ConformOptions } from './ui/vitest/checkConformance.ts';
import { registerMatchers } from './ui/vitest/matchers.ts';

export { conformanceSuite } from './ui/vitest/conformanceSuite.ts';
export type { SuiteOptions } from './ui/vitest/planSuite.ts';
export type { GuidedBudget } from './checks/code/settings/settings.ts';
export { checkPath } from './ui/explore/code/checkPath.ts';
export type { GivenStep, PathVerdict } from './ui/explore/model/importedPath.ts';
export { checkCluster } from './ui/vitest/checkCluster.ts';
export { replayTrace } from './ui/vitest/replayTrace.ts';
export type { ModelFlags } from './project/config/flagModel/modelFlags.ts';
export type { ExecProgram, ReplayTraceOptions } from './ui/vitest/checkTrace.ts';
export { bisimPlugin } from './ui/vitest/specFilesPlugin.ts';
export type { ConformOptions };

declare module 'vitest' {
  interface Matchers<R, T> {
    /**
     * Asserts that the binding conforms to its model on every edge of the state graph, or on paths
     * that together cover it. It may be given by its path, relative to the test file. Must be awaited.
     */
    toConform(this: Matchers<R, T>, options?: ConformOptions): Promise<void>;
    /**
     * Asserts that a trace file or a list of steps (`{ action, args, state }`, possibly partial)
     * is a behaviour of the binding's spec, as `bisim validate` does. Must be awaited.
     */
    toBeBehaviorOf(
      this: Matchers<R, T>,
      binding: Pick<AnyBinding | AnyRunningBinding, 'name' | 'spec'> | string | URL,
      options?: { readonly model?: string },
    ): Promise<void>;
    /** Asserts that the history is linearizable under `model` (default: `kv`). */
    toBeLinearizable(
      this: Matchers<R, T>,
      model?: string | HistoryModel,
      options?: { readonly form?: HistoryForm },
    ): void;
    /** Asserts that the spec allows the step `[before, after]`, as `action` if given. */
    toBeStepOf<S>(this: Matchers<R, readonly [S, S]>, oracle: StepOracle<S>, action?: string): void;
  }
}

acceptMainContextInstances();
registerMatchers();
// The parser ends with Vitest's worker.
keepParser();
