import { renameSync } from 'node:fs';
import { expect, it } from 'vitest';
import { WatchedFiles } from '../../../conformance/base/io/watchedFiles.ts';
import { SourceTree } from './userCode/sourceTree.ts';

function watchOneFile() {
  const tree = new SourceTree({ 'main.ts': 'first' });
  const watched = new WatchedFiles();
  watched.add([tree.path('main.ts')]);
  const saveUnchanged = (): void => {
    tree.write({ saved: 'first' });
    renameSync(tree.path('saved'), tree.path('main.ts'));
  };
  const isRunOutdatedBy = (edit: () => void): boolean => {
    watched.beginReading();
    edit();
    watched.endReading();
    return watched.changed.size > 0;
  };
  return { watched, saveUnchanged, isRunOutdatedBy };
}

it('outdates a run that may have read an edit which was undone between two scans', () => {
  const { saveUnchanged, isRunOutdatedBy } = watchOneFile();
  expect(isRunOutdatedBy(saveUnchanged)).toBe(true);
});

it('lets a run end that generates one of its own inputs each time', () => {
  const { saveUnchanged, isRunOutdatedBy } = watchOneFile();
  isRunOutdatedBy(saveUnchanged);
  expect(isRunOutdatedBy(saveUnchanged)).toBe(false);
});

it('ignores a file that is saved unchanged between runs', () => {
  const { watched, saveUnchanged } = watchOneFile();
  saveUnchanged();
  expect(watched.scan()).toBe(false);
});
