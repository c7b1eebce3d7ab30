/** Library functions without the strict config of this repository, which they would otherwise find. */
import * as validate from '../../conformance/checks/validate/validateTraces.ts';
import * as history from '../../conformance/ui/library/linearizeFiles.ts';

export const linearizeFiles: typeof history.linearizeFiles = (paths, options) =>
  history.linearizeFiles(paths, { gaps: {}, ...options });

export const validateTraces: typeof validate.validateTraces = (target, paths, options) =>
  validate.validateTraces(target, paths, { gaps: {}, ...options });
