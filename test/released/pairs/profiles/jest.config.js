export default { transform: {}, setupFilesAfterEnv: ['./jest.setup.js'] };
