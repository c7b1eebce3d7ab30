/**
 * Selects the test files of `npm test`: the unit tests, every subcommand once, and one region of
 * real processes. `npm run test:rest` runs the other files, except those of the long tier.
 */

const endToEnd = ['process/subcommands', 'toolkit/subcommands'];

/** Directories of unit tests, with their subdirectories. A new file in one of them joins the tier. */
const unitDirectories = [
  'item',
  'platform',
  'protocol',
  'services',
  'storage',
  'toolkit/graph',
  'toolkit/history',
  'toolkit/model',
  'toolkit/schedule',
  'toolkit/sources',
  'toolkit/system',
  'toolkit/value',
  'toolkit/verdict',
];

/** The unit tests of directories whose other files start regions, commands or TLC. */
const unitFiles = [
  'api/{authorization,bodyReader,httpFraming,operations,quotas,segments,signature}',
  'closingLine',
  'toolkit/config',
  'toolkit/combinations/covering',
  'toolkit/engine/{assumptions,findLasso,fromTla,keyIndexCache,modelValues}',
  'toolkit/fuzz/{copyView,search}',
  'toolkit/mutate/{confirmKill,mutants}',
  'toolkit/replay/{behaviours,causes,disabledActions,failure,outcomes,pairs,replay,running,shrink,verdict}',
  'toolkit/report/{protocolTable,reporters,valueDiff}',
  'toolkit/spec/{cfg,xml}',
  'toolkit/tlc/{dump,errorMessages,frames,outputParser}',
  'toolkit/validate/verdict',
  'toolkit/verify/{knownBad,plan,tiers}',
];

/** Files in `unitDirectories` that search many random cases, or start regions, TLC or a browser. */
const slowFiles = [
  'protocol/{globalAdmission,membership/schedules,partitionAdmission.schedules,replication/invariants,wal}',
  'services/admission/{changingServers,lessons,tableTokens}',
  'services/{availability/availability,backup/restoreTo,control/page/operatorsPage,gameday/traffic}',
  'services/local/{damagedCopies,damagedStore,everyValue,inProcessRegion,lostMajority,newNode,repair}',
  'services/node/{childReplicas,diskBackpressure,doubtTracker}',
  'services/region/{certificateAuthority,keys,keysReplaced}',
  'services/{replica/sharedLog,requests/burst,requests/client}',
  'storage/archive/{archive,objectStore}',
  'storage/items/{batchChain,groupSize,setAside,tableCheck}',
  'storage/log/{logCrashes,logDamage,logScrub,plantedBugs}',
  'toolkit/graph/{dot,savedGraph,traceFiles}',
  'toolkit/history/{differential,explanations,guard,isolation,levels,lists,models,order,spec}',
  'toolkit/history/{page,timelineBrowser,transactions}',
  'toolkit/model/{divergenceText,projectSettings}',
];

/** Costly files that CI leaves to `npm run test:all`. Each comment names what CI runs in their place. */
const longFiles = [
  // `process/gameday` and `process/validated`
  'process/gamedayRecord',
  // The simulator's variants for the same features
  'process/{lagging,splits,transactions,truncation}',
  // `api/globalTables`, `api/transactions`, `services/backup` and `process/backup`
  'simulation/scenarios/{globalTables,lateCoordinators,regionRestore}',
  // `toolkit/check/{checkers,decide}`
  'toolkit/commands/secondOpinion',
  // The other differential tests of the engine and of the SMT translation
  'toolkit/engine/{anyModule,longRun,memo,variants}',
  'toolkit/smt/{openSets,successors}',
  // `toolkit/explore/{page,servedPage}`
  'toolkit/explore/{offline,served}',
  // The rows of `toolkit/parity` for goals, for running code and for code that never returns
  'toolkit/goals',
  'toolkit/replay/{blockedCode,runningProject}',
  // `toolkit/replay/{schedules,network,guided/guided}` and the case study of a job queue
  'toolkit/replay/{guided/choicesAndBranches,networksPage,savedSchedules,stores}',
];

/** Expands `a/{b,c}` to the paths `test/a/b.test.ts` and `test/a/c.test.ts`. */
function expand(pattern: string): string[] {
  const [, prefix = pattern, names = ''] = /^(.*)\{(.*)\}$/.exec(pattern) ?? [];
  return names.split(',').map((name) => `test/${prefix}${name}.test.ts`);
}

const included = [...endToEnd, ...unitFiles].flatMap(expand);
const excluded = slowFiles.flatMap(expand);

export const longTierFiles: readonly string[] = longFiles.flatMap(expand);

/** Every file that this module names, so that a test can check that each exists. */
export const namedFiles: readonly string[] = [...included, ...excluded, ...longTierFiles];

/** `path` is relative to the repository. */
export function isFirstTier(path: string): boolean {
  const isUnit = unitDirectories.some((directory) => path.startsWith(`test/${directory}/`));
  return isUnit ? !excluded.includes(path) : included.includes(path);
}
