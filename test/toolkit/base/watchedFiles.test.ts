import { renameSync, rmSync } from 'node:fs';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { inspect } from '../../../conformance/base/io/fileStamp.ts';
import { WatchedFiles } from '../../../conformance/base/io/watchedFiles.ts';
import { SourceTree } from './userCode/sourceTree.ts';

function watchTree() {
  const tree = new SourceTree({ 'main.ts': 'first', 'data/a.txt': '' });
  const watched = new WatchedFiles();
  watched.add([tree.path('main.ts'), tree.path('data')]);
  const saveUnchanged = (): void => {
    tree.write({ saved: 'first' });
    renameSync(tree.path('saved'), tree.path('main.ts'));
  };
  const read = (name: string): void => watched.noteRead(inspect(tree.path(name), 'content'), false);
  const write = (name: string, text: string): void => {
    watched.noteChange('write', tree.path(name));
    tree.write({ [name]: text });
  };
  /** The names of the files that outdate a run in which `work` happens. */
  const run = (work: () => void): string[] => {
    watched.beginRun();
    work();
    watched.endRun();
    return watched.changed.map((path) => basename(path));
  };
  return { tree, watched, saveUnchanged, read, write, run };
}

it('outdates a run that may have read an edit which was undone between two scans', () => {
  const { saveUnchanged, run } = watchTree();
  expect(run(saveUnchanged)).toEqual(['main.ts']);
});

it('lets a run end whose child generates one of its sources each time', () => {
  const { saveUnchanged, run } = watchTree();
  run(saveUnchanged);
  expect(run(saveUnchanged)).toEqual([]);
});

it('lets a run end whose child removes a source and builds it again', () => {
  const { tree, watched, run } = watchTree();
  const rebuild = (): void => {
    rmSync(tree.path('main.ts'));
    watched.scanSome();
    expect(watched.changed).toEqual([]);
    tree.write({ 'main.ts': 'first' });
  };
  expect([run(rebuild), run(rebuild)]).toEqual([['main.ts'], []]);
  expect(run(() => rmSync(tree.path('main.ts')))).toEqual(['main.ts']);
  tree.write({ 'main.ts': 'first' });
  expect(watched.scan()).toBe(true);
});

it('lets a run end whose child writes a log with a new name each time', () => {
  const { tree, read, run } = watchTree();
  const log = (i: number) => (): void => {
    read('data');
    tree.write({ [`data/${i}.log`]: '' });
  };
  expect([1, 2, 3, 4, 5].map((i) => run(log(i))).at(-1)).toEqual([]);
});

it('finds no edit in an empty source that is saved again, but in one that is emptied', () => {
  const { tree, watched } = watchTree();
  tree.write({ 'empty.ts': '' });
  watched.add([tree.path('empty.ts')]);
  watched.beginRun();
  tree.write({ saved: '', 'main.ts': '' });
  renameSync(tree.path('saved'), tree.path('empty.ts'));
  expect(watched.findEdited()).toEqual([tree.path('main.ts')]);
});

it('outdates every run during which a source is edited', () => {
  const { tree, run } = watchTree();
  for (let i = 0; i < 8; i += 1)
    expect(run(() => tree.write({ 'main.ts': 'x'.repeat(i) }))).toEqual(['main.ts']);
});

it('ignores a source that is saved unchanged between runs, or that the run writes', () => {
  const { watched, saveUnchanged, write, run } = watchTree();
  saveUnchanged();
  expect(watched.scan()).toBe(false);
  expect(run(() => write('main.ts', 'generated'))).toEqual([]);
});

it.each(['b.json', '.b'])("tells a new %s from the run's own file in a listed folder", (name) => {
  const { tree, read, write, run } = watchTree();
  const work = (): void => {
    read('data');
    write('data/own.txt', '');
    tree.write({ [`data/${name}`]: '' });
  };
  expect(run(work)).toEqual([name]);
});

it('outdates a run for a file that came and went, but not every run', () => {
  const { tree, read, run } = watchTree();
  const readBriefly = (name: string) => (): void => {
    // The clock of the file system lags.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    tree.write({ [name]: '' });
    read(name);
    rmSync(tree.path(name));
  };
  const outdating = [1, 2, 3, 4, 5].map((i) => run(readBriefly(`${i}.txt`)));
  expect(outdating).toEqual([['1.txt'], ['2.txt'], ['3.txt'], ['4.txt'], []]);
});

it('outdates a run in progress for an edit of data, which may have caused an endless loop', async () => {
  const { tree, watched, read } = watchTree();
  await sleep(5);
  watched.beginRun();
  read('data/a.txt');
  tree.write({ 'data/a.txt': 'repaired' });
  watched.scanSome();
  expect(watched.changed).toEqual([tree.path('data/a.txt')]);
});
