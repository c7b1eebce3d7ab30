// A binding attaches code to a spec, either as pure functions or as a running (stateful) system.
// These tests check that bindings are discovered in the folders of those that the config lists.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../../conformance/config.ts';
import { findSiblingBindings } from '../../../conformance/project/config/siblingBindings.ts';
import { loadProject } from '../../../conformance/project/config/bindModels.ts';
import { toyFiles, toyModel, ToyProject } from '../toyProject.ts';

it('discovers a running binding, unless a pure one binds the same spec', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-near-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const configured = [write('first.ts', "defineBinding({ spec: 'First.tla' })")];
  const running = write('running.ts', "defineRunningBinding({ spec: 'Second.tla' })");
  expect(findSiblingBindings(configured, 'Second.tla')).toEqual([running]);
  const pure = write('pure.ts', "defineBinding({ spec: 'Second.tla' })");
  expect(findSiblingBindings(configured, 'Second.tla')).toEqual([pure]);
});

it('discovers the binding of a spec whose comment mentions a spec that is already bound', async () => {
  const project = new ToyProject({
    'specs/Second.tla':
      '---- MODULE Second ----\n\\* Unlike Register, this has one client.\n====\n',
    'specs/Second.cfg': toyFiles['specs/MCRegister.cfg'],
    'specs/models.json': { models: [{ ...toyModel, model: 'Second', cfg: 'Second.cfg' }] },
    'test/second.ts': `// defineBinding\n${toyFiles['test/register.ts'].replace('Register.tla', 'Second.tla')}`,
  });
  onTestFinished(() => project.remove());
  const config = await loadConfig(join(project.root, 'bisim.config.ts'), project.cache);
  const { models } = await loadProject(config, project.cache);
  expect(models[0]?.binding?.path).toBe(join(project.root, 'test/second.ts'));
});
