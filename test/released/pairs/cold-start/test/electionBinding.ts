import { defineRunningBinding } from 'bisim';
import { Election } from '../src/election.ts';

export const election = defineRunningBinding<Election>({
  name: 'election',
  spec: 'specs/Election.tla',
  model: 'specs/Election.cfg',
  overlap: false,
  start: () => new Election(['west', 'east', 'central']),
  actions: {
    Open: (subject) => subject.begin(),
    Elect: (subject) => subject.elect(),
  },
  observe: ({ primary, open }) => ({ primary, open }),
});
