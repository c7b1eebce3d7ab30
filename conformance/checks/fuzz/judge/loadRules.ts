/**
 * Loads a shipped property spec or a user's, which inherits the rules of the shipped modules that
 * it extends.
 *
 * The shipped rules are tested against compact models of Raft, Multi-Paxos and leases in
 * specs/rules, some with changing members and delayed fsync. `npm run long` checks that they
 * satisfy every rule, and that each rule catches a seeded bug.
 */
import { existsSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FirstSeenOrder, UnsupportedError } from '../../../tla/engine/entry/values.ts';
import { checkedAssumptions, orderRules } from '../../../tla/engine/entry/terms.ts';
import { specFiles } from '../../../project/config/specFiles.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { formatCfg, namesIn, readCfg, type Cfg, type CfgConstant } from '../../../tla/spec/cfg.ts';
import { checkCfg } from '../../../tla/spec/checkCfg.ts';
import { loadSyntax, type SpecSource } from '../../../tla/spec/loadSpec.ts';
import { readSources } from '../../../tla/spec/sourceText.ts';
import type { Span, SpecSyntax } from '../../../tla/spec/syntax.ts';
import { sectionList } from '../../../tla/tlc/cfgSections.ts';
import { getJar } from '../../../tla/tlc/jar.ts';
import { moduleTexts, type ModuleTexts } from '../../../tla/tlc/stringOrder/specOrder.ts';
import type { Rules, RulesRequest } from '../rules.ts';
import { badRules, compileRules } from './compileRules.ts';
import { conditionNames, MembershipJudge } from './membershipJudge.ts';
import { RuleExplainer } from './ruleExplainer.ts';
import { RuleLints } from './ruleLints.ts';
import { SpecJudge } from './specJudge.ts';
import { isShippedModule, shippedModules, ViewReader } from './views.ts';
import { firstModelFlag } from '../../../project/config/flagModel/modelFlags.ts';

const modulesByName = new Map([
  ['raft', 'RaftRules'],
  ['log', 'LogRules'],
  ['leases', 'LeaseRules'],
]);
/** Without one of these, `log` judges any replicated log, such as a chain that needs all of its nodes. */
const consensusFields = ['promised', 'ballot', 'term', 'voters'];

/** This file is one level deeper in the build than in the sources. */
const shippedFolder = ['../../../../specs/rules', '../../../../../specs/rules']
  .map((path) => fileURLToPath(new URL(path, import.meta.url)))
  .find((path) => existsSync(path))!;

/** The modules for clusters whose views have one of `membershipFields`, by the module that they extend. */
const membershipModules = new Map([
  ['RaftRules', 'RaftMembershipRules'],
  ['LogRules', 'LogMembershipRules'],
]);
const membershipFields = ['voters', 'learners', 'witnesses', 'durable'];

interface SpecFiles {
  readonly module: string;
  readonly cfg: string;
  readonly libraryPaths: readonly string[];
}

interface LoadedSpec {
  readonly source: SpecSource;
  readonly syntax: SpecSyntax;
  /** The shipped modules that it is or extends. */
  readonly modules: readonly string[];
  readonly ownCfg: Cfg;
}

export async function loadRules(request: RulesRequest): Promise<Rules> {
  const hasMembership = membershipFields.some((field) => request.fields.includes(field));
  const spec = await loadSpec(await findFiles(request, hasMembership), request);
  const isConsensus =
    spec.modules.includes('RaftRules') ||
    (spec.modules.includes('LogRules') &&
      consensusFields.some((name) => request.fields.includes(name)));
  return Object.assign(await rulesOf(spec, request, hasMembership), { isConsensus });
}

async function rulesOf(
  spec: LoadedSpec,
  request: RulesRequest,
  hasMembership: boolean,
): Promise<Rules> {
  const { reach } = request;
  const withConditions = ({ syntax }: LoadedSpec): string[] =>
    reach.concat(conditionNames.filter((name) => syntax.named(name) !== undefined));
  if (spec.modules.includes('MembershipRules'))
    return new MembershipJudge([await judgeOf(spec, request, withConditions(spec))], request);
  const extension = spec.modules.map((name) => membershipModules.get(name)).find(Boolean);
  const isShipped = (name: string): boolean =>
    isShippedModule(spec.syntax.named(name)?.span.module ?? '');
  const replacesShipped = ({ name }: CfgConstant): boolean =>
    isShipped(name) && spec.syntax.named(name)?.kind === 'operator';
  // A cfg that replaces a shipped definition has its own idea of the rules.
  if (extension === undefined || spec.ownCfg.constants.some(replacesShipped))
    return judgeOf(spec, request, reach);
  if (!hasMembership) return judgeOf(spec, request, reach, { forbidden: membershipFields });
  // The user's names might clash with those of the extension, so the two are compiled apart.
  const isOwn = (name: string): boolean =>
    spec.syntax.named(name) !== undefined && !isShipped(name);
  const shipped = await loadSpec(shippedFiles(extension), request);
  const goals = withConditions(shipped).filter((name) => !(reach.includes(name) && isOwn(name)));
  return new MembershipJudge(
    [
      await judgeOf(shipped, request, goals),
      await judgeOf(spec, request, reach.filter(isOwn), { isOmitted: isShipped }),
    ],
    request,
  );
}

async function loadSpec(files: SpecFiles, { signal, jar }: RulesRequest): Promise<LoadedSpec> {
  const source: SpecSource = {
    module: files.module,
    libraryPaths: [...files.libraryPaths, shippedFolder],
    signal,
    ...(jar !== undefined && { jar: { jar } }),
  };
  const syntax = await loadSyntax(source);
  if (!syntax.modules.includes('ClusterRules') || syntax.named('node')?.kind !== 'variable')
    throw badRules(
      `${syntax.root} is not a property spec for a cluster`,
      'Extend ClusterRules, RaftRules, LogRules or LeaseRules.',
    );
  const modules = shippedModules.filter((name) => syntax.modules.includes(name));
  return { source, syntax, modules, ownCfg: readCfg(files.cfg) };
}

interface JudgeOptions {
  readonly isOmitted?: (name: string) => boolean;
  /** Fields that would have selected other rules, had the views shown them from the start. */
  readonly forbidden?: readonly string[];
}

async function judgeOf(
  loaded: LoadedSpec,
  { spec, nodes, fields }: RulesRequest,
  reach: readonly string[],
  { isOmitted = () => false, forbidden = [] }: JudgeOptions = {},
): Promise<Rules> {
  const { source, syntax, modules, ownCfg } = loaded;
  const cfg = completeCfg(loaded, nodes);
  checkCfg(cfg, syntax);
  const texts = moduleTexts(source, await getJar(source.jar));
  const order = new FirstSeenOrder(await orderRules({ ...source, cfgText: formatCfg(cfg) }));
  const views = new ViewReader(modules, fields, nodes, modelValuesOf(cfg));
  views.forbid(forbidden);
  // Without these, the views' voters would be ignored.
  if (modules.includes('MembershipRules') && !fields.includes('voters')) views.forbid(['voters']);
  try {
    const assumptions = checkedAssumptions(syntax, texts, false);
    const compiled = compileRules(syntax, cfg, {
      reach,
      views,
      order,
      assumptions,
      isOmitted,
    });
    const descriptions = descriptionsOf(cfg, syntax, texts);
    const names = [...new Set(compiled.step.rules.map(({ name }) => name))];
    const lints = shippedModules.includes(syntax.root)
      ? undefined
      : new RuleLints(syntax, withoutShippedOverrides(cfg, ownCfg), names, nodes);
    const text = await readSources({ ...source, names: syntax.modules });
    const explainer = new RuleExplainer({ syntax, cfg, order, text, descriptions });
    return new SpecJudge(basename(spec), compiled, views, nodes, explainer, lints);
  } catch (cause) {
    if (!(cause instanceof UnsupportedError)) throw cause;
    const next = 'Rewrite that part: fuzz cannot fall back to TLC.';
    throw new UsageError('unsupported-spec', cause.message, next, cause);
  }
}

function shippedFiles(module: string): SpecFiles {
  const stem = join(shippedFolder, module);
  return { module: `${stem}.tla`, cfg: `${stem}.cfg`, libraryPaths: [] };
}

async function findFiles(
  { spec, config, modelFlags }: RulesRequest,
  hasMembership: boolean,
): Promise<SpecFiles> {
  const fixed = modulesByName.get(spec);
  const shipped = (hasMembership && fixed !== undefined && membershipModules.get(fixed)) || fixed;
  const hasFlags = firstModelFlag(modelFlags) !== undefined;
  // `completeCfg` adds the cfg of a shipped module.
  const withoutCfg = shipped !== undefined && config === undefined;
  if (withoutCfg && !hasFlags) return shippedFiles(shipped);
  if (shipped === undefined && !isAbsolute(spec))
    throw badRules(
      `there is no shipped property spec "${spec}"`,
      `Use ${[...modulesByName.keys()].join(', ')}, or the path of a spec.`,
    );
  const path = shipped === undefined ? spec : join(shippedFolder, shipped);
  return specFiles({
    spec: path,
    ...(config !== undefined && { cfg: config }),
    from: dirname(path),
    // Without a cfg or a flag, the user's rules would silently go unchecked.
    ...(hasFlags && {
      libraries: [shippedFolder],
      modelFlags: { ...modelFlags, withoutCfg, reservedConstants: ['Nodes', 'None'] },
    }),
  });
}

const supportedSections = new Set(['constants', 'invariants', 'properties', 'checkDeadlock']);

/** Adds the constants of ClusterRules, and the rules of the shipped modules. */
function completeCfg({ ownCfg: own, modules }: LoadedSpec, nodes: readonly string[]): Cfg {
  for (const { field, keywords } of sectionList)
    if (!supportedSections.has(field) && namesIn(own, field).length > 0)
      throw badRules(
        `the cfg of a property spec cannot have ${keywords[0]}, because the code takes the steps`,
        'Use only CONSTANTS, INVARIANTS and PROPERTIES.',
      );
  const given: CfgConstant[] = [
    {
      name: 'Nodes',
      kind: '=',
      value: `{${nodes.map((name) => JSON.stringify(name)).join(', ')}}`,
    },
    { name: 'None', kind: '=', value: 'None' },
  ];
  const all = [...modules.map((name) => readCfg(shippedFiles(name).cfg)), own];
  const constants = [...all.flatMap((each) => each.constants), ...given];
  return {
    ...own,
    constants: [...new Map(constants.map((each) => [each.name, each])).values()],
    invariants: [...new Set(all.flatMap(({ invariants }) => invariants))],
    properties: [...new Set(all.flatMap(({ properties }) => properties))],
  };
}

/** The lints warn of overrides that replace a rule, which the shipped cfgs do on purpose. */
const withoutShippedOverrides = (cfg: Cfg, own: Cfg): Cfg => ({
  ...cfg,
  constants: cfg.constants.filter((each) => each.kind === '=' || own.constants.includes(each)),
});

/** JSON writes these as strings. None is not among them, because null stands for it. */
function modelValuesOf({ constants }: Cfg): Set<string> {
  const words = constants
    .filter(({ kind }) => kind === '=')
    .flatMap(({ value }) => value.match(/"(?:[^"\\]|\\.)*"|\w+/g) ?? []);
  return new Set(words.filter((word) => !/^("|(\d+|TRUE|FALSE|None)$)/.test(word)));
}

function descriptionsOf(cfg: Cfg, syntax: SpecSyntax, texts: ModuleTexts): Map<string, string> {
  const replacementOf = (name: string): string =>
    cfg.constants.find((each) => each.name === name && each.kind === '<-')?.value ?? name;
  return new Map(
    [...cfg.invariants, ...cfg.properties]
      .map((name) => [name, commentAbove(syntax.named(replacementOf(name))?.span, texts)] as const)
      .filter(([, comment]) => comment !== ''),
  );
}

function commentAbove(span: Span | undefined, texts: ModuleTexts): string {
  if (span === undefined) return '';
  const above = (texts(span.module) ?? '').split(/\r?\n/).slice(0, span.line - 1);
  const first = above.findLastIndex((line) => !/^\s*(\\\*|\(\*.*\*\)\s*$)/.test(line)) + 1;
  return above
    .slice(first)
    .map((line) => line.replace(/^\s*[\\(]\*+|\*+\)\s*$/g, '').trim())
    .join(' ')
    .trim();
}
