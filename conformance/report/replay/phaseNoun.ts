/** What a mode or a phase of replay runs, in the user's terms. Their own names are fixed by the JSON report. */
export function phaseNoun(name: string): string {
  if (name === 'overlap') return 'schedule';
  return ['tour', 'tours', 'walk', 'guided', 'simulation'].includes(name) ? 'path' : name;
}
