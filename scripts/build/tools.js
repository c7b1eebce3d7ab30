/**
 * Installs test/tools, the package of what only slow tests, lint and documentation need. Its direct
 * dependencies are then linked into the root's node_modules, where every resolver finds them. Their
 * own dependencies stay behind the links, and so cannot shadow the root's.
 */
import {
  existsSync,
  lstatSync,
  mkdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { lockFolder } from './lock.js';
import { digest, readIfPresent } from './records.js';

const folder = 'test/tools';
const packages = `${folder}/node_modules`;
/** Written last, so that an interrupted installation is repeated. */
const stamp = `${packages}/.installed`;

/** npm passes its own flags on to scripts, as in `npm pack --dry-run`. These override them. */
const npmFlags = [
  '--dry-run=false',
  '--global=false',
  '--location=project',
  '--package-lock=true',
  '--package-lock-only=false',
  '--install-strategy=hoisted',
  '--bin-links=true',
  '--include=optional',
  '--include=peer',
  '--ignore-scripts',
  '--no-audit',
  '--no-fund',
  '--json=false',
  '--loglevel=error',
];

const manifestOf = (path) => JSON.parse(readIfPresent(`${path}/package.json`) ?? '{}');

/** Whether npm itself has put this version into the root's node_modules. */
function rootHas(name, version) {
  const path = `node_modules/${name}`;
  return manifestOf(path).version === version && !lstatSync(path).isSymbolicLink();
}

/** `npm install` in the root removes the links, and with them the packages nested in their targets. */
const isComplete = (locked) =>
  Object.entries(locked).every(
    ([path, { optional }]) => optional || existsSync(`${folder}/${path}/package.json`),
  );

async function install(command) {
  console.error(`Installing the packages of ${folder}, which \`${command}\` needs.`);
  const { execa } = await import('execa');
  const npm = execa('npm', ['ci', ...npmFlags], {
    cwd: folder,
    // The command's own output may be JSON.
    stdio: ['ignore', 2, 2],
    // After any other signal, npm would still be removing files when the next installation starts.
    killSignal: 'SIGKILL',
    reject: false,
  });
  const { failed, exitCode, originalMessage, signal } = await npm;
  if (!failed) return;
  // Execa kills npm when this process is interrupted.
  if (npm.killed) process.exit(130);
  const reason = originalMessage || `npm ci ended with ${signal ?? `exit code ${exitCode}`}`;
  console.error(
    `\`${command}\` needs the packages of ${folder}, which could not be installed: ${reason}.\n` +
      'Check that npm can reach its registry, and run the command again.',
  );
  process.exit(1);
}

/** Leaves a correct link alone, because another command may be using it. */
function link(name) {
  const path = `node_modules/${name}`;
  const target = `${packages}/${name}`;
  if (existsSync(path) && realpathSync(path) === realpathSync(target)) return;
  rmSync(path, { recursive: true, force: true });
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(relative(dirname(path), target), path, 'junction');
}

function linkProgram(name) {
  if (process.platform !== 'win32') return link(`.bin/${name}`);
  // Windows lets ordinary users link only folders.
  writeFileSync(
    `node_modules/.bin/${name}.cmd`,
    `@"${resolve(packages, '.bin', name)}.cmd" %*\r\n`,
  );
}

/**
 * Ends the process if the tools cannot be installed.
 * @param {string} command The command that needs them. The default is the running npm script.
 */
export async function installTools(command = runningCommand()) {
  const { dependencies } = manifestOf(folder);
  const names = Object.keys(dependencies).filter((name) => !rootHas(name, dependencies[name]));
  if (names.length === 0) return;

  const unlock = await lockFolder(packages, 'installation');
  const lockText = readIfPresent(`${folder}/package-lock.json`);
  const wanted = digest([dependencies, lockText, process.platform, process.arch]);
  const locked = JSON.parse(lockText).packages;
  if (readIfPresent(stamp) !== wanted || !isComplete(locked)) {
    rmSync(stamp, { force: true });
    await install(command);
    writeFileSync(stamp, wanted);
  }
  for (const name of names) {
    link(name);
    Object.keys(locked[`node_modules/${name}`].bin ?? {}).forEach(linkProgram);
  }
  await unlock();
}

function runningCommand() {
  const script = process.env.npm_lifecycle_event;
  if (script === undefined) return `node ${relative('.', process.argv[1])}`;
  return script === 'prepack' ? `npm ${process.env.npm_command}` : `npm run ${script}`;
}
