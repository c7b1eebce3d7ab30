// Preloaded into a command that runs in a process of its own, to hand its outcome to the test.
const { subscribe } = process.getBuiltinModule('node:diagnostics_channel');
const { writeFileSync } = process.getBuiltinModule('node:fs');
const { serialize } = process.getBuiltinModule('node:v8');

subscribe('bisim:outcome', (outcome) => {
  writeFileSync(process.env.TRANSCRIPT_OUTCOME, serialize({ ...outcome, keepRunning: undefined }));
});
