/** Writes a problem as text. Every reporter that shows a problem's text gets it from here. */
import {
  detailLines,
  escapeControlCharacters,
  locationPrefix,
  placeLines,
} from '../../base/errors/diagnostic.ts';
import type { Problem } from '../../results/problem.ts';
import { searchParts } from './searchText.ts';
import { clusterParts } from './fuzzText.ts';
import { historyLines } from './historyText.ts';
import { obligationParts, obstacleParts } from './proofText.ts';
import { failureParts } from '../replay/failureText.ts';
import { rejectionLines } from './rejectionText.ts';
import { printable } from '../../base/text/printable.ts';

export interface ProblemParts {
  /** The summary, as the terminal introduces it. A reporter with a title of its own omits this. */
  readonly heading: string;
  /** The places and the evidence, without the advice and the command. */
  readonly body: readonly string[];
}

export function problemParts(problem: Problem): ProblemParts {
  const { severity, summary, places, detail } = problem;
  switch (detail?.type) {
    case undefined:
      return { heading: summary, body: places.flatMap(placeLines) };
    case 'diagnostic': {
      const [place = {}, ...others] = places;
      return {
        heading: escapeControlCharacters(`${locationPrefix(place)}${severity}: ${summary}`),
        body: [...detailLines(place), ...others.flatMap(placeLines)],
      };
    }
    case 'search':
      return searchParts(detail);
    case 'history':
      return { heading: summary, body: historyLines(detail).map(printable) };
    case 'cluster':
      return clusterParts(detail.failure);
    case 'obligation':
      return obligationParts(detail.obligation, detail.culpritSource);
    case 'obstacle':
      return obstacleParts(summary, detail);
    case 'rejection': {
      const [heading = summary, ...body] = rejectionLines(detail.rejection);
      return { heading, body };
    }
    case 'quoted':
      return { heading: summary, body: [detail.text, ...places.flatMap(placeLines)] };
    case 'replay': {
      const { heading, body } = failureParts(detail.failure);
      return { heading: (detail.introduction ?? '') + heading, body };
    }
    case 'saved': {
      const [heading = '', ...body] = detail.text.split('\n');
      return { heading, body };
    }
  }
}

export function problemText(problem: Problem): string {
  const { heading, body } = problemParts(problem);
  return [heading, ...body].join('\n');
}

export function adviceLines({ next = [], repeat }: Pick<Problem, 'next' | 'repeat'>): string[] {
  const lines = next.map((advice) => `next: ${advice}`);
  return repeat === undefined ? lines : [...lines, `repeat: ${repeat}`];
}

export function problemTextWithAdvice(problem: Problem): string {
  return [problemText(problem), ...adviceLines(problem)].join('\n');
}
