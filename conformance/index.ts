/** The main package entry: configuration, bindings, and the toolkit's checks as functions. */
export { defineConfig } from './config.ts';
export type { Config, ConfigInput } from './config.ts';
export { verify } from './verify/verify.ts';
export type { VerifyOptions, VerifyResult } from './verify/verify.ts';
export { verifyReportSchema } from './report/schemas/verifyReport.ts';
export type { ModelReport, MutantReport, VerifyReport } from './report/schemas/verifyReport.ts';
export { defineHarness } from './binding/harness.ts';
export type {
  Deviation,
  Harness,
  HarnessBudget,
  HarnessRun,
  ModelBehaviour,
  ModelStep,
} from './binding/harness.ts';
export type { HarnessReport } from './report/schemas/harnessReport.ts';
export { defineBinding } from './binding/binding.ts';
export type { Binding, BoundAction, BoundChoices, Constants } from './binding/binding.ts';
export { defineView, perNode, setOf } from './binding/view.ts';
export type { NodeVariable, Variable } from './binding/view.ts';
export { defineNetwork } from './binding/network.ts';
export type { Change, NetworkActions, NetworkOptions, NetworkStep } from './binding/network.ts';
export { nodeDecoder } from './binding/nodeDecoder.ts';
export { outcome } from './binding/outcome.ts';
export type { Outcome } from './binding/outcome.ts';
export { defineRunningBinding } from './binding/runningBinding.ts';
export { defineCluster } from './fuzz/cluster.ts';
export type { Cluster, ClusterNetwork, NodeContext, ClientReply } from './fuzz/cluster.ts';
export { fuzzCluster } from './fuzz/fuzzCluster.ts';
export type { ClusterSource, FuzzClusterOptions } from './fuzz/fuzzCluster.ts';
export { fuzzReportSchema } from './report/schemas/fuzzReport.ts';
export type { FuzzReport } from './report/schemas/fuzzReport.ts';
export type { InterleaveOptions } from './runtime/runtime.ts';
export type { OverlapOptions, RunningBinding } from './binding/runningBinding.ts';
export type {
  Network,
  NetworkFaults,
  Packet,
  Receiver,
  Runtime,
  RuntimeOptions,
} from './runtime/runtime.ts';
export { BehaviourRunner, replayGraph, runBehaviour } from './replay/library.ts';
export type { Failure, ReplayOptions, ReplayResult } from './replay/pure/replayGraph.ts';
export { traceOf } from './replay/pure/behaviours.ts';
export { stateGraph, simulate } from './check/library.ts';
export { readSpec } from './spec/declarations.ts';
export { findJava } from './tlc/java.ts';
export { getJar } from './tlc/jar.ts';
export { runTlc } from './tlc/run.ts';
export type { TlcOptions } from './tlc/run.ts';
export type { TlcResult } from './tlc/result.ts';
export { edgeTours, shortestPath } from './graph/tour.ts';
export type { EdgeLabel, StateGraph } from './graph/graph.ts';
export { readItf, writeItf } from './graph/traces/itf.ts';
export { readNdjsonTrace, readNdjsonTraces, writeNdjsonTrace } from './graph/traces/ndjsonTrace.ts';
export type { Trace } from './graph/traces/simulation.ts';
export type {
  NamedStep,
  NamedTrace,
  ReadTraceOptions,
  TraceFacts,
} from './graph/traces/traceFile.ts';
export { decodeGraph, encodeGraph } from './graph/saved/savedGraph.ts';
export { ValueTable } from './value/table.ts';
export { isModelValue, memo, modelValue } from './value/value.ts';
export type { ModelValue, TlaValue } from './value/value.ts';
export { typesOf } from './types/typesOf.ts';
export { staleTypes } from './types/staleTypes.ts';
export type { StaleTypes } from './types/staleTypes.ts';
export type {
  Bound,
  Schemas,
  TypedBinding,
  TypedRunningBinding,
  TypedSpec,
} from './types/typedBinding.ts';
export { typesReportSchema } from './report/schemas/typesReport.ts';
export { mutateBinding } from './mutate/mutateBinding.ts';
export { mutateReportSchema } from './report/schemas/mutateReport.ts';
export type { MutateReport } from './report/schemas/mutateReport.ts';
/** Generated types import zod from here, so that they work wherever the toolkit is installed. */
export { z } from 'zod';
export { readRecording } from './recording/readRecording.ts';
export type { RecordedEvent } from './recording/recording.ts';
export type { LogMapping, MappedEvent, MappedHeader, MappedLine } from './recording/logMapping.ts';
export type { PartChange } from './recording/change.ts';
export { defineRecordedSpec } from './binding/recordedSpec.ts';
export type { RecordedSpec } from './binding/recordedSpec.ts';
export { validateTraces } from './validate/validateTraces.ts';
export type {
  MatchedStep,
  ValidatedTrace,
  ValidateOptions,
  ValidateOutcome,
} from './validate/validateTraces.ts';
export { replayBinding } from './replay/replayBinding.ts';
export type { ReplayBindingOptions, ReplayOutcome } from './replay/replayBinding.ts';
export { replayRunning, walkRunning } from './replay/library.ts';
export type { ReplayFindings } from './replay/library.ts';
export type { TraceCoverage } from './validate/traceCoverage.ts';
export { createOracle, StepRefused } from './validate/createOracle.ts';
export type { Judged, JudgedStep, OracleOptions, StepOracle } from './validate/createOracle.ts';
export { watchSteps } from './validate/watchSteps.ts';
export type { RefusedStep, StepWatch, WatchOptions } from './validate/watchSteps.ts';
