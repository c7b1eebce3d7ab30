/** The search of models that are too large to enumerate. */
export { errorFailure } from '../sampling/checker.ts';
export { compileSamplingModel } from '../sampling/compileModel.ts';
export { SamplingSearch } from '../sampling/samplingSearch.ts';
export type {
  SampledStep,
  SampledViolation,
  SamplingModel,
  SamplingOptions,
  SamplingStatistics,
} from '../sampling/types.ts';
