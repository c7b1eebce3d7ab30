import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { onTestFinished } from 'vitest';
import {
  codeClosure,
  type CodeClosure,
} from '../../../../conformance/base/userCode/codeClosure.ts';
import { loadModule } from '../../../../conformance/base/userCode/loadModule.ts';
import { withStagedCode } from '../../../../conformance/base/userCode/stageCode.ts';

/** A plain object is written as JSON. */
export type Files = Readonly<Record<string, string | object>>;

export const tsconfig = (compilerOptions: object): Files => ({
  'tsconfig.json': { compilerOptions },
});

/** A folder of code that lasts for one test. Its entry exports `result`. */
export class SourceTree {
  readonly #scratch = realpathSync(mkdtempSync(join(tmpdir(), 'bisim-tree-')));
  readonly root: string = join(this.#scratch, 'project');
  readonly #entry: string;

  constructor(files: Files, entry = 'main.ts') {
    onTestFinished(() => rmSync(this.#scratch, { recursive: true, force: true }));
    this.#entry = this.path(entry);
    this.write({ 'package.json': {}, ...files });
  }

  path(name: string): string {
    return resolve(this.root, name);
  }

  write(files: Files): void {
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(this.path(name)), { recursive: true });
      writeFileSync(
        this.path(name),
        typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content),
      );
    }
  }

  link(name: string, target: string): void {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    symlinkSync(this.path(target), this.path(name), 'junction');
  }

  async result(entry: string = this.#entry): Promise<unknown> {
    return (await loadModule(entry, { cacheFolder: join(this.#scratch, 'cache') }))['result'];
  }

  closure(): CodeClosure {
    return codeClosure(this.#entry);
  }

  /** The result of a copy with these texts, staged as a mutant is. */
  resultOfCopy(texts: Readonly<Record<string, string>> = {}): Promise<unknown> {
    const replacements = new Map(
      Object.entries(texts).map(([name, text]) => [this.path(name), text]),
    );
    const options = { root: this.root, closure: this.closure(), temporaryRoot: this.#scratch };
    return withStagedCode({ ...options, replacements }, ({ entry }) => this.result(entry));
  }
}
