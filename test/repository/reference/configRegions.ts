/**
 * Generates the lists of keys in config.md. The schemas give the keys and their defaults. A key's meaning is
 * its doc comment, which editors show too. A comment ends with `Default: …` if the code applies that
 * default after parsing.
 */
import { readFileSync } from 'node:fs';
import ts from 'typescript';
import { z } from 'zod';
import { configSchema } from '../../../conformance/config.ts';
import { modelsSchema, mutantsSchema } from '../../../conformance/project/config/manifests.ts';
import { bullets, code, type Regions } from './markdown.ts';

interface JsonSchema {
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly items?: JsonSchema;
  readonly default?: unknown;
}

/** The doc comments of the keys in `file`, by paths such as `modelRowFields.search.steps`. */
function commentsIn(file: string): Map<string, string> {
  const text = readFileSync(new URL(`../../../conformance/${file}`, import.meta.url), 'utf8');
  const comments = new Map<string, string>();
  const visit = (node: ts.Node, outerPath: readonly string[]): void => {
    const isNamed = ts.isVariableDeclaration(node) || ts.isPropertyAssignment(node);
    const path = isNamed ? [...outerPath, node.name.getText()] : outerPath;
    const [doc] = isNamed ? ts.getJSDocCommentsAndTags(node) : [];
    const comment = ts.getTextOfJSDocComment(doc?.comment);
    if (comment !== undefined) comments.set(path.join('.'), comment.replaceAll(/\s+/g, ' '));
    node.forEachChild((child) => visit(child, path));
  };
  visit(ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true), []);
  return comments;
}

const comments = new Map([
  ...commentsIn('config.ts'),
  ...commentsIn('project/config/manifests.ts'),
]);

/** The nested objects whose schemas are variables of their own. */
const nestedVariables: Readonly<Record<string, string>> = {
  'configSchema.gaps': 'gapPolicySchema',
  'modelRowFields.expect': 'expectation',
  'modelRowFields.history': 'historyDeclaration',
};

function defaultOf(parent: JsonSchema, key: string): string {
  const { default: value, properties } = parent.properties![key]!;
  return value === undefined || properties !== undefined ? '' : code(JSON.stringify(value));
}

function keyItems(schema: JsonSchema, declaration: string, prefix = ''): string[] {
  return Object.entries(schema.properties ?? {}).flatMap(([key, field]) => {
    const path = `${declaration}.${key}`;
    const comment = comments.get(path);
    if (comment === undefined) throw new Error(`${path} needs a doc comment for the manual`);
    const [meaning = '', defaultText = defaultOf(schema, key)] = comment
      .replace(/\.$/, '')
      .split('. Default: ');
    const mark = schema.required?.includes(key) === true ? ' (required)' : '';
    const ending = defaultText === '' ? '' : ` Default: ${defaultText}.`;
    return [
      `${code(prefix + key)}${mark}: ${meaning}.${ending}`,
      ...keyItems(field, nestedVariables[path] ?? path, `${prefix}${key}.`),
    ];
  });
}

const keyList = (schema: JsonSchema, variable: string): string =>
  bullets(keyItems(schema, variable));

const inputOf = (schema: z.ZodType): JsonSchema =>
  z.toJSONSchema(schema, { io: 'input' }) as JsonSchema;

const entryOf = (schema: JsonSchema, key: string): JsonSchema => schema.properties![key]!.items!;

export function configRegions(): Regions {
  const config = inputOf(configSchema);
  const manifest = inputOf(modelsSchema);
  return {
    config: keyList(config, 'configSchema'),
    specDirectories: keyList(entryOf(config, 'specDirectories'), 'specDirectorySchema'),
    races: keyList(entryOf(config, 'races'), 'racesSchema'),
    clusters: keyList(entryOf(config, 'clusters'), 'clusterSchema'),
    manifest: keyList(manifest, 'modelsSchema'),
    models: keyList(entryOf(manifest, 'models'), 'modelRowFields'),
    proofs: keyList(entryOf(manifest, 'proofs'), 'proofRow'),
    combinations: keyList(entryOf(manifest, 'combinations'), 'combinationsRow'),
    mutants: keyList(inputOf(mutantsSchema).items!, 'mutantsSchema'),
  };
}
