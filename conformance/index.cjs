/**
 * The entry for a `require` that cannot load an ES module, such as Jest's. It asks Node's own
 * `require` instead, so the toolkit runs in the main context, outside the test's `vm` context.
 */
const { runInThisContext } = require('node:vm');

const main = runInThisContext('globalThis');
const requireNatively = main.process.getBuiltinModule('node:module').createRequire(__filename);
const library = requireNatively('../dist/conformance/index.js');
const { withEnvironment } = requireNatively('../dist/conformance/ui/library/ownProcess.js');

/** The toolkit would neither recognize the sets and maps of the test's context, nor control its timers. */
function refuse(what) {
  throw new TypeError(
    `${what} cannot run in a CommonJS test of this runner. Use verify(), pass the path of a file, or import bisim from an ES module with NODE_OPTIONS=--experimental-vm-modules.`,
  );
}

function forTestContext(name, value) {
  if (typeof value !== 'function' || name === 'assertOk' || name.startsWith('define')) return value;
  // Jest gives each test file its own copy of the environment.
  const call = (...args) => withEnvironment(process.env, () => value(...args));
  if (name === 'verify') return call;
  if (!['replayBinding', 'mutateBinding', 'fuzzCluster'].includes(name)) return () => refuse(name);
  return (source, options) => {
    if (typeof source !== 'string' && !(source instanceof main.URL)) refuse(`${name} of a value`);
    return call(source, options);
  };
}

for (const [name, value] of Object.entries(library))
  exports[name] = main === globalThis ? value : forTestContext(name, value);
