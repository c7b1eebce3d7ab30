export default { specDirectories: [{ specs: 'dial', binding: 'test/throwing.ts' }], parallel: 1 };
