/** The thread in which a watcher has the user's config evaluated. */
import { createJobHandler } from '../tasks/workerJob.ts';
import { evaluateSettings, type ProjectSettings } from './projectSettings.ts';

export const run = createJobHandler<string, ProjectSettings>('config', evaluateSettings);
