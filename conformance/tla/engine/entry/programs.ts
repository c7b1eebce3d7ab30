/** Compiled models, and the steps of their actions. */
export {
  accepts,
  actionSteps,
  builtin,
  leafRoute,
  parameter,
  type Action,
  type ActionRoute,
  type ArgumentFilter,
} from '../actionSteps.ts';
export { loadProgram, type ModelSource } from '../loadProgram.ts';
export { describeFormula, diagnoseEvaluation } from '../mistakes/evaluationErrors.ts';
export {
  expansionEvaluation,
  falseAssumption,
  instantiateCode,
  locateError,
  withErrorPosition,
  type Evaluation,
  type PartialState,
  type ExceptUpdate,
  type Program,
  type State,
} from '../program.ts';
export { runYielding, type Limits } from '../runYielding.ts';
