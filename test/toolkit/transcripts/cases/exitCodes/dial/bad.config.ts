export default { specDirectories: [{ specs: 'dial', binding: 'test/bad.js' }], parallel: 1 };
