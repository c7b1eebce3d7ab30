/** Loads a shipped property spec or a user's, which inherits the rules of the shipped modules that it extends. */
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
import type { Span, SpecSyntax } from '../../../tla/spec/syntax.ts';
import { sectionList } from '../../../tla/tlc/cfgSections.ts';
import { getJar } from '../../../tla/tlc/jar.ts';
import { moduleTexts, type ModuleTexts } from '../../../tla/tlc/stringOrder/specOrder.ts';
import type { Rules, RulesRequest } from '../rules.ts';
import { badRules, compileRules } from './compileRules.ts';
import { RuleLints } from './ruleLints.ts';
import { SpecJudge } from './specJudge.ts';
import { shippedModules, ViewReader } from './views.ts';

const modulesByName = new Map([
  ['raft', 'RaftRules'],
  ['log', 'LogRules'],
  ['leases', 'LeaseRules'],
]);

/** This file is one level deeper in the build than in the sources. */
const shippedFolder = ['../../../../specs/rules', '../../../../../specs/rules']
  .map((path) => fileURLToPath(new URL(path, import.meta.url)))
  .find((path) => existsSync(path))!;

export async function loadRules(request: RulesRequest): Promise<Rules> {
  const { nodes, fields, reach, signal, jar } = request;
  const files = await findFiles(request);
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
  const cfg = completeCfg(readCfg(files.cfg), modules, nodes);
  checkCfg(cfg, syntax);
  const texts = moduleTexts(source, await getJar(source.jar));
  const order = new FirstSeenOrder(await orderRules({ ...source, cfgText: formatCfg(cfg) }));
  const views = new ViewReader(modules, fields, nodes, modelValuesOf(cfg));
  try {
    const assumptions = checkedAssumptions(syntax, texts, false);
    const compiled = compileRules(syntax, cfg, { reach, views, order, assumptions });
    const descriptions = descriptionsOf(cfg, syntax, texts);
    const names = [...new Set(compiled.step.rules.map(({ name }) => name))];
    const lints = shippedModules.includes(syntax.root)
      ? undefined
      : new RuleLints(syntax, cfg, names, nodes);
    return new SpecJudge(basename(request.spec), compiled, views, nodes, descriptions, lints);
  } catch (cause) {
    if (!(cause instanceof UnsupportedError)) throw cause;
    const next = 'Rewrite that part: fuzz cannot fall back to TLC.';
    throw new UsageError('unsupported-spec', cause.message, next, cause);
  }
}

async function findFiles({
  spec,
  config,
}: RulesRequest): Promise<{ module: string; cfg: string; libraryPaths: readonly string[] }> {
  const shipped = modulesByName.get(spec);
  if (shipped !== undefined && config === undefined) {
    const stem = join(shippedFolder, shipped);
    return { module: `${stem}.tla`, cfg: `${stem}.cfg`, libraryPaths: [] };
  }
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
  });
}

const supportedSections = new Set(['constants', 'invariants', 'properties', 'checkDeadlock']);

/** Adds the constants of ClusterRules, and the rules of the shipped modules. */
function completeCfg(own: Cfg, modules: readonly string[], nodes: readonly string[]): Cfg {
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
  const all = [...modules.map((name) => readCfg(join(shippedFolder, `${name}.cfg`))), own];
  return {
    ...own,
    constants: [
      ...own.constants.filter(({ name }) => !given.some((each) => each.name === name)),
      ...given,
    ],
    invariants: [...new Set(all.flatMap(({ invariants }) => invariants))],
    properties: [...new Set(all.flatMap(({ properties }) => properties))],
  };
}

/** JSON writes these as strings. None is not among them, because null stands for it. */
function modelValuesOf({ constants }: Cfg): Set<string> {
  const words = constants
    .filter(({ kind }) => kind === '=')
    .flatMap(({ value }) => value.match(/"(?:[^"\\]|\\.)*"|\w+/g) ?? []);
  return new Set(words.filter((word) => !/^("|(\d+|TRUE|FALSE|None)$)/.test(word)));
}

function descriptionsOf(cfg: Cfg, syntax: SpecSyntax, texts: ModuleTexts): Map<string, string> {
  return new Map(
    [...cfg.invariants, ...cfg.properties]
      .map((name) => [name, commentAbove(syntax.named(name)?.span, texts)] as const)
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
