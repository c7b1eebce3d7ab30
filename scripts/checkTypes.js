/**
 * Type-checks each project against the built declarations of its references. The compiler keeps its
 * state apart from the build's, so that a check neither invalidates the build nor trusts it.
 *
 * Usage: node scripts/checkTypes.js [PROJECT...]
 */
import { join } from 'node:path';
import { emitDeclarations } from './build/declarations.js';
import { runCompiler, selectProjects } from './build/projects.js';
import { lockBuild, recordsFolder } from './build/records.js';
import { installTools } from './build/tools.js';

process.chdir(join(import.meta.dirname, '..'));
const projects = selectProjects(process.argv.slice(2));
if (projects.includes('test')) await installTools();
const unlock = await lockBuild();
await emitDeclarations(projects);
await unlock();

for (const project of projects) {
  const state = `${recordsFolder}/types/${project}.tsbuildinfo`;
  const args = ['--project', project, '--noEmit', '--incremental', '--tsBuildInfoFile', state];
  if (!(await runCompiler(args))) process.exitCode = 1;
}
