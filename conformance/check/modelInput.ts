/**
 * Looks at what is to be checked before any JVM starts. What must hold: numbers that TLC cannot hold are
 * refused, and a cfg that sets constants which the spec never mentions does not pass in silence.
 */
import { readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import type { SpecFiles } from '../model/specFiles.ts';
import { cacheKey } from '../sources/cache.ts';
import { specClosure } from '../sources/specClosure.ts';
import { hashRooms } from '../sources/toolkitRooms.ts';
import { UsageError } from '../sources/usageError.ts';
import { isOwnModelValue, parseCfg, type Cfg } from '../spec/cfg.ts';
import { SpecError } from '../spec/specError.ts';
import { readCfgText } from '../tlc/cfgText.ts';
import type { Jar } from '../tlc/jar.ts';
import { specBytesMax } from '../tlc/stage.ts';

/** The largest integer TLC can hold. */
const integerMax = 2n ** 31n - 1n;

export interface ModelInput {
  readonly files: SpecFiles;
  /** Absolute paths of the module and all it may extend, sorted. */
  readonly closure: readonly string[];
  readonly cfgText: string;
  /** Absent where the cfg does not parse: TLC then says what is wrong with it. */
  readonly cfg?: Cfg;
  /** What TLC takes no notice of. */
  readonly warnings: readonly string[];
}

export function readModelInput(files: SpecFiles): ModelInput {
  const closure = specClosure(files.module, files.libraryPaths).files;
  const cfgText = readCfgText(files.cfg);
  const cfg = parsed(cfgText, basename(files.cfg));
  if (cfg === undefined) return { files, closure, cfgText, warnings: [] };
  refuseLargeNumbers(cfg, files.cfg);
  return { files, closure, cfgText, cfg, warnings: otherConstants(cfg, files, closure) };
}

function parsed(text: string, name: string): Cfg | undefined {
  try {
    return parseCfg(text, name);
  } catch (error) {
    if (error instanceof SpecError) return undefined;
    throw error;
  }
}

/** TLC's integers have 32 bits; what it makes of more is a NumberFormatException. */
function refuseLargeNumbers(cfg: Cfg, path: string): void {
  for (const { name, value } of cfg.constants) {
    const numbers = value.replace(/"(?:[^"\\]|\\.)*"/g, '').match(/(?<!\w)-?\d+(?!\w)/g) ?? [];
    const large = numbers.find((digits) => {
      const integer = BigInt(digits);
      return integer > integerMax || integer < -integerMax - 1n;
    });
    if (large === undefined) continue;
    throw new UsageError(
      'large-integer',
      `${path}: ${name} holds ${large}, but TLC's integers have 32 bits`,
      'Use a smaller number; let times be relative, in milliseconds.',
    );
  }
}

/** TLC passes such a cfg in silence (measured): a misspelt name, or the cfg of another spec. */
function otherConstants(cfg: Cfg, files: SpecFiles, closure: readonly string[]): string[] {
  const texts = closure
    .filter((path) => statSync(path).size <= specBytesMax)
    .map((path) => readFileSync(path, 'utf8'));
  const words = new Set(texts.flatMap((text) => text.match(/\w+/g) ?? []));
  // `|` of CONSTANT _|_ is no word, and `Queue!Size` is two.
  const isMentioned = (part: string): boolean =>
    /^\w+$/.test(part) ? words.has(part) : texts.some((text) => text.includes(part));
  const unknown = cfg.constants.filter(({ name }) => !name.split('!').every(isMentioned));
  // Model values that only the cfg uses change nothing; a cfg of which the spec knows nothing is not its own.
  const isOfSpec = unknown.length < cfg.constants.length;
  const strange = unknown.filter((each) => !isOfSpec || !isOwnModelValue(each));
  if (strange.length === 0) return [];
  const names = strange.map(({ name }) => name).join(', ');
  const never = `${basename(files.cfg)} sets ${names}, which ${basename(files.module)} never mentions`;
  return [`${never}: TLC takes no notice of that`];
}

/**
 * The name under which a verdict is kept. What must hold: it covers all that can change the verdict
 * or what is shown with it: every module the spec may extend, the cfg, the jar, the options, and
 * the part of the toolkit that reads TLC.
 */

export function checkKey(
  { files, closure, cfgText }: ModelInput,
  jar: Jar,
  options: Readonly<Record<string, unknown>>,
): string {
  const modules = closure.flatMap((path) => [basename(path), readFileSync(path)]);
  return cacheKey([
    'check',
    hashRooms('tlc', 'spec', 'value', 'engine', 'model', 'check'),
    jar.sha256,
    basename(files.module),
    JSON.stringify(options),
    cfgText,
    ...modules,
  ]);
}

/** Names all that a checkpoint of a search depends on: it is of no use to any other spec. */
export function searchKey({ files, closure, cfgText, cfg }: ModelInput, jar: Jar): string {
  const modules = closure.flatMap((path) => [basename(path), readFileSync(path)]);
  // What several workers searched for a temporal property may lack behaviours: older checkpoints did not tell.
  const form = cfg === undefined || cfg.properties.length > 0 ? 'search-2' : 'search';
  return cacheKey([form, jar.sha256, basename(files.module), cfgText, ...modules]);
}
