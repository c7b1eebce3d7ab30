export default {
  name: 'inbox',
  spec: 'Inbox.tla',
  hidden: ['coin'],
  start: () => ({ latest: 1 }),
  observe: ({ latest }) => ({ msgs: new Set([1, 2]), latest }),
  actions: {
    Receive(inbox) {
      if (inbox.latest > 1) return false;
      inbox.latest = 3;
      return true;
    },
  },
};
