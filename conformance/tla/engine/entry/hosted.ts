/** Models that use TLC's registers, files or output, which a host provides. */
export { checkCfg } from '../host/checkCfg.ts';
export { linesOf, WriteDenied } from '../host/dataFiles.ts';
export type { Host } from '../host/host.ts';
export { HostedModel, type Functions } from '../host/hostedModel.ts';
export {
  HostedSearch,
  SearchFailure,
  type HostedPath,
  type SimulatedStep,
} from '../host/hostedSearch.ts';
export type { Logs, TruncatedNumber } from '../host/logs.ts';
