/** A reporter for `node:test`, which has none for JSON. It writes the fields of Mocha's that we read. */
module.exports = async function* report(events) {
  const passes = [];
  const failures = [];
  for await (const { type, data } of events) {
    if (type === 'test:pass' && !data.skip) passes.push({ title: data.name });
    if (type === 'test:fail') {
      const { error } = data.details;
      failures.push({ title: data.name, err: { stack: error.cause?.stack ?? error.message } });
    }
  }
  yield JSON.stringify({ passes, failures });
};
