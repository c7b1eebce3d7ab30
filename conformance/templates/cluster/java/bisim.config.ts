export default {
  clusters: [{ name: 'example', exec: 'java adapter/Adapter.java' }],
  // A run that skips or excuses anything is inconclusive, unless you accept that gap here:
  // accept: { 'its-id': 'why that is safe' }. See docs/bisim/gaps.md in the bisim package.
  gaps: { strict: true, accept: {} },
};
