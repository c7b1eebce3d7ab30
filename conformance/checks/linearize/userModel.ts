/**
 * Loads the model of `--model`: a built-in one, or a user's file that exports it as `model` or as
 * its default export. That file is the only user code that runs.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Model } from './model.ts';
import { onlyExport } from '../../base/userCode/onlyExport.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { isModelFile } from './checkFiles.ts';
import { modelMethods } from './models/compileModel.ts';

export async function modelFor(name: string, cwd: string): Promise<Model> {
  // Load the most common model directly, without importing the others.
  if (name === 'kv') return (await import('./models/kv.ts')).kv;
  const { modelNamed, modelNames } = await import('./models/models.ts');
  const builtIn = modelNamed(name);
  if (builtIn !== undefined) return builtIn;
  if (!isModelFile(name)) {
    throw new UsageError(
      'no-model',
      `unknown model ${name}`,
      name.endsWith('.tla')
        ? `Use --spec ${name}.`
        : `Use one of ${modelNames.join(', ')}, or a file that exports \`model\`, such as ./stack.ts.`,
    );
  }
  const path = resolve(cwd, name);
  if (!existsSync(path)) {
    throw new UsageError('no-model', `file not found: ${path}`, 'Correct the path of --model.');
  }
  const { loadModule } = await import('../../base/userCode/loadModule.ts');
  const exported = await loadModule(path);
  const models = Object.entries(exported).filter(
    ([key, value]) => ['model', 'default'].includes(key) && validateModel(value) === undefined,
  );
  onlyExport(path, 'model', models);
  const model = exported['model'] ?? exported['default'];
  const problem = model === undefined ? 'exports no model' : validateModel(model);
  if (problem === undefined) return model as Model;
  throw new UsageError(
    'no-model',
    `${path} ${problem}`,
    'Export one: export const model = { name, operations: [...], init, step(state, operation) }.',
  );
}

/** Returns the reason why an export is not a valid model, or undefined if it is one. */
function validateModel(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null) return 'exports a model that is not an object';
  const fields = value as Record<string, unknown>;
  const { name, operations, init, step } = fields;
  if (typeof name !== 'string') return 'exports a model whose name is not a string';
  const hasOperationNames =
    Array.isArray(operations) && operations.every((op) => typeof op === 'string');
  if (!hasOperationNames || operations.length === 0) {
    return "exports a model whose operations are not a list of names, such as ['push', 'pop']";
  }
  if (init === undefined) return 'exports a model without init, the initial state';
  if (typeof init === 'function') return 'exports a model whose init is a function, not a state';
  if (typeof step !== 'function')
    return 'exports a model without a function step(state, operation)';
  const invalidMethod = modelMethods.find(
    (each) => !['undefined', 'function'].includes(typeof fields[each]),
  );
  return invalidMethod === undefined
    ? undefined
    : `exports a model whose ${invalidMethod} is not a function`;
}
