export default { parallel: 1, rooms: [{ specs: 'specs', binding: 'job.ts' }] };
