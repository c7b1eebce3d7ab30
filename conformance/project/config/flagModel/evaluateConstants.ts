/** Evaluates the expressions of `--constant`, which may use the spec's definitions and each other. */
import { Cache, cacheKey } from '../../../base/cache/cache.ts';
import { hashToolkitSources } from '../../../base/installation/toolkitHash.ts';
import { orderRules } from '../../../tla/engine/entry/terms.ts';
import { evaluate, withWordsOf } from '../../../tla/expression/evaluate.ts';
import { ExpressionError } from '../../../tla/expression/expressionError.ts';
import { tryEvaluate } from '../../../tla/expression/limits.ts';
import { ExpressionParser, moduleSources } from '../../../tla/expression/parser.ts';
import { usedDefinitions, writeExpressions } from '../../../tla/expression/writeExpressions.ts';
import { formatCfg, type Cfg } from '../../../tla/spec/cfg.ts';
import { modelValuesIn } from '../../../tla/spec/cfgValues.ts';
import { contentKey, guardContent } from '../../../tla/spec/contentKey.ts';
import { loadSyntax, type SpecSource } from '../../../tla/spec/loadSpec.ts';
import { keepParser } from '../../../tla/tlc/resident/residentParser.ts';
import { flagError, valueEntry, withEntries, type ConstantFlag } from './constantFlags.ts';

/** Half of the largest cfg that a user may write. */
const valueLengthMax = 512 * 1024;

class ConstantEvaluator {
  /** The values as TLA+ text, in the order of their evaluation. */
  readonly values = new Map<string, string>();
  readonly #flags: readonly ConstantFlag[];
  #cfg: Cfg;
  readonly #source: SpecSource;
  readonly #parser: ExpressionParser;

  constructor(
    flags: readonly ConstantFlag[],
    cfg: Cfg,
    source: SpecSource,
    parser: ExpressionParser,
  ) {
    this.#flags = flags;
    this.#cfg = cfg;
    this.#source = source;
    this.#parser = parser;
  }

  /** `waiting` are the flags whose values depend on this one. */
  async evaluate(flag: ConstantFlag, waiting: readonly ConstantFlag[] = []): Promise<void> {
    const { name, label } = flag;
    if (this.values.has(name)) return;
    if (waiting.includes(flag))
      throw flagError(label, `the value depends on ${name} itself`, `Write it without ${name}.`);
    try {
      const value = await this.#valueOf(flag, [...waiting, flag]);
      this.#cfg = withEntries(this.#cfg, [valueEntry(flag, value)]);
      this.values.set(name, value);
    } catch (error) {
      throw error instanceof ExpressionError ? error.quoted(`${label}: `) : error;
    }
  }

  async #valueOf(
    { name, expression }: ConstantFlag,
    waiting: readonly ConstantFlag[],
  ): Promise<string> {
    const options = { modelValues: modelValuesIn(this.#cfg), createsModelValues: true };
    const parsed = await this.#parser.parse([expression], options);
    const used = usedDefinitions(parsed, this.#cfg.constants);
    if (parsed.definitions.get(expression)!.level > 0) {
      const variable = used.find(({ kind }) => kind === 'variable')?.name;
      throw new ExpressionError(
        `the value is not constant${variable ? `: it depends on the variable ${variable}` : ''}`,
        'Use no variable or prime. A model value needs a name that the spec does not have.',
      );
    }
    for (const other of this.#flags)
      if (used.some((each) => each.name === other.name)) await this.evaluate(other, waiting);
    const unit = writeExpressions(parsed, this.#cfg);
    const order = await orderRules({ ...this.#source, cfgText: formatCfg(this.#cfg) });
    const { value, error } = tryEvaluate(() =>
      evaluate({ ...unit, order: withWordsOf(expression, order) }),
    );
    if (value !== undefined && value.length <= valueLengthMax) return value;
    throw new ExpressionError(
      error ? `cannot evaluate: ${error}` : `the value has more than ${valueLengthMax} characters`,
      `Correct the expression. For an infinite or huge value, define it in the spec, and pass --constant ${name}=DEFINITION.`,
    );
  }
}

/** Returns the cfg with the flags' values. They are cached, so that a cached check starts no JVM. */
export async function withEvaluatedConstants(
  cfg: Cfg,
  flags: readonly ConstantFlag[],
  source: SpecSource,
): Promise<Cfg> {
  const withValues = (values: readonly (readonly [string, string])[]): Cfg =>
    withEntries(
      cfg,
      values.map(([name, value]) =>
        valueEntry(
          flags.find((each) => each.name === name)!,
          value,
        ),
      ),
    );
  const specKey = await contentKey(source);
  const toolkit = hashToolkitSources('tla/engine', 'tla/expression');
  const key = cacheKey([specKey, 'constants', toolkit, formatCfg(cfg), JSON.stringify(flags)]);
  const cache = new Cache({ warn: () => undefined });
  const cached = await cache.get(key);
  if (cached !== undefined)
    return withValues(JSON.parse(Buffer.from(cached).toString()) as [string, string][]);
  const isUnchanged = guardContent(source, specKey);
  const syntax = await loadSyntax(source, specKey);
  const parser = new ExpressionParser({
    source,
    syntax,
    sources: await moduleSources(source, syntax),
  });
  const evaluator = new ConstantEvaluator(flags, cfg, source, parser);
  const releaseParser = keepParser();
  try {
    for (const flag of flags) await evaluator.evaluate(flag);
  } finally {
    await releaseParser();
  }
  const values = [...evaluator.values];
  if (await isUnchanged()) await cache.put(key, Buffer.from(JSON.stringify(values)));
  return withValues(values);
}
