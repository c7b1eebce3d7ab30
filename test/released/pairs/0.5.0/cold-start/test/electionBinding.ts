import { defineRunningBinding } from 'bisim';
import { Election } from '../src/election.ts';

export const election = defineRunningBinding<Election>({
  name: 'election',
  spec: 'specs/Election.tla',
  model: 'specs/Election.cfg',
  overlap: false,
  start: ({ Regions }) => new Election([...(Regions as Set<string>)]),
  actions: {
    Open: (subject) => subject.begin(),
    Elect: (subject) => subject.elect(),
  },
  observe: ({ primary, open }) => ({ primary, open }),
});
