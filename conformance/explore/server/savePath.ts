// Saves a path of the explorer as an ITF trace or a vitest test.

import { realpathSync } from 'node:fs';
import { dirname, relative, sep } from 'node:path';
import { projectRoot } from '../../model/specFiles.ts';
import type { ExplorerApi } from '../api.ts';
import { regressionTest } from '../code/regressionTest.ts';
import type { Explorer } from '../model/explorer.ts';
import type { OpenModel } from './openModel.ts';
import { projectPath, writeNewFile } from './projectFile.ts';

type SaveRequest = Parameters<ExplorerApi['save']>[0];

interface SaveContext {
  readonly explorer: Explorer;
  readonly model: OpenModel;
  readonly cwd: string;
}

/** Any other name could be that of a config file, which some tool would then load. */
const fileNames = {
  itf: { pattern: /\.itf\.json$/, ending: '.itf.json' },
  vitest: { pattern: /\.(test|spec)\.m?[jt]s$/, ending: '.test.ts' },
};

/** `file` is relative to the directory in which the command runs. */
export async function savePath(request: SaveRequest, context: SaveContext): Promise<{ file: string }> {
  const { format, file } = request;
  const { explorer, cwd } = context;
  const { pattern, ending } = fileNames[format];
  if (!pattern.test(file)) throw new Error(`The file name must end in ${ending}.`);
  const path = projectPath(file, { cwd, root: projectRoot(cwd) });
  const { text: itf } = await explorer.save({ ...request, format: 'itf' });
  writeNewFile(path, format === 'itf' ? itf! : testText(itf!, path, context));
  return { file: relative(realpathSync(cwd), path) };
}

function testText(itf: string, path: string, { model, cwd }: SaveContext): string {
  const { target, files, binding, title } = model;
  const near = (file: string): string => {
    const way = relative(dirname(path), realpathSync(file)).replaceAll(sep, '/');
    return way.startsWith('../') ? way : `./${way}`;
  };
  return regressionTest({
    title,
    itf,
    code: binding
      ? { module: near(target.path), exportName: binding.exportName }
      : { spec: near(files.module), exec: target.exec!, cwd: near(cwd) },
    options: { model: near(files.cfg) },
  });
}
